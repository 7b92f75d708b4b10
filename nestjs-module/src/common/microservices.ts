import { isCommonJs } from './module-system.js';

/** Loads the optional `@nestjs/microservices`, in the way in which this file was loaded. */
export async function microservices(): Promise<typeof import('@nestjs/microservices')> {
  if (!isCommonJs) return import('@nestjs/microservices');
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- Jest can't import() in what it requires
  return require('@nestjs/microservices') as typeof import('@nestjs/microservices');
}
