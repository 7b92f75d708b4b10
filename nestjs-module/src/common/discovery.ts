/**
 * Nest's `DiscoveryService`, as its `DiscoveryModule` provides it, but for what it says where this package has found
 * another `@nestjs/core` than the application: Nest's own words would be about a ModulesContainer, which nobody knows of.
 */
import type { FactoryProvider } from '@nestjs/common';
import { DiscoveryService, ModulesContainer } from '@nestjs/core';

export const discovery: FactoryProvider<DiscoveryService> = {
  provide: DiscoveryService,
  useFactory: (modules?: ModulesContainer) => {
    // Every application has one; but its class is the token, and another copy's class is another token.
    if (modules === undefined) {
      throw new Error(
        '@interrex/nestjs resolved a different copy of @nestjs/core than this application, and cannot see its providers. ' +
          'This happens when its folder is a link into a project with its own packages (npm link, a file: dependency ' +
          'on a checkout). Install the output of npm pack instead, or start Node.js with --preserve-symlinks.',
      );
    }
    return new DiscoveryService(modules);
  },
  inject: [{ token: ModulesContainer, optional: true }],
};
