'use strict';
// Lists what both npm packages export at run time and declare for TypeScript, as JSON: exports.js CHECKOUT.

const path = require('node:path');
const { pathToFileURL } = require('node:url');
const ts = require('typescript');

const tree = process.argv[2];
const facts = new Set();

const entries = [tree, path.join(tree, 'nestjs-module')].flatMap((home) => {
  const manifest = require(path.join(home, 'package.json'));
  return Object.entries(manifest.exports)
    .filter(([subpath, target]) => typeof target === 'object' && subpath !== './internal')
    .flatMap(([subpath, target]) =>
      ['require', 'import'].map((way) => ({
        way,
        name: path.posix.join(manifest.name, subpath),
        code: path.join(home, (target[way] ?? target).default),
        types: path.join(home, (target[way] ?? target).types),
      })),
    );
});

const program = ts.createProgram(
  entries.map(({ types }) => types),
  {
    strict: true,
    module: ts.ModuleKind.Node20,
    lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'],
    types: ['node'],
    typeRoots: [path.join(tree, 'node_modules/@types')],
  },
);
const checker = program.getTypeChecker();

const isOurs = (declaration) =>
  !declaration.getSourceFile().fileName.includes('/node_modules/') &&
  !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) &&
  !(declaration.name && ts.isPrivateIdentifier(declaration.name));
const resolved = (symbol) =>
  symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
const exportsOf = ({ types }) =>
  checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(types)));
const exported = new Set(entries.flatMap(exportsOf).map(resolved));

/** A use of a type. Types that are exported, or are another package's, are named; the others are spelled out. */
function reference(type, at, within) {
  const symbol = type.aliasSymbol ?? type.symbol;
  const isForeign = symbol?.declarations?.some(isOurs) === false && symbol.name !== '__type';
  if (type.isTypeParameter()) return;
  if (!exported.has(symbol) && !isForeign) return describe(type, at, within);
  facts.add(`${at}: ${symbol.name}`);
  if (['Promise', 'Array', 'ReadonlyArray'].includes(symbol.name)) {
    reference(checker.getTypeArguments(type)[0], `${at}<>`, within);
  }
}

function describe(type, at, outer = []) {
  if (outer.includes(type)) return;
  const within = [...outer, type];
  if (type.isIntersection()) {
    for (const part of type.types) {
      reference(part, at, within);
      describe(part, at, within);
    }
  } else if (type.isUnion()) {
    // One fact for each alternative, so that a union may grow.
    for (const part of type.types) reference(part, at, within);
  } else if (checker.isTupleType(type)) {
    checker.getTypeArguments(type).forEach((part, i) => reference(part, `${at}[${i}]`, within));
  } else if (type.flags & ts.TypeFlags.Object) {
    for (const property of type.getProperties()) {
      if (!property.declarations?.some(isOurs)) continue;
      const member = `${at}.${checker.symbolToString(property)}`;
      facts.add(member);
      reference(checker.getTypeOfSymbol(property), member, within);
    }
    for (const call of type.getCallSignatures()) signature(call, at, within);
    for (const call of type.getConstructSignatures()) signature(call, `${at}.constructor`, within);
  } else {
    facts.add(`${at}: ${checker.typeToString(type)}`);
  }
}

function signature(call, at, within) {
  const required = call.parameters.filter(
    ({ valueDeclaration: one }) => !one.dotDotDotToken && !checker.isOptionalParameter(one),
  );
  for (let n = required.length; n <= call.parameters.length; n++)
    facts.add(`${at} takes ${n} arguments`);
  call.parameters.forEach((one, i) =>
    reference(checker.getTypeOfSymbol(one), `${at}(${i})`, within),
  );
  reference(call.getReturnType(), `${at}()`, within);
}

async function main() {
  for (const entry of entries) {
    const { way, name, code } = entry;
    const values = way === 'require' ? require(code) : await import(pathToFileURL(code));
    for (const alias of exportsOf(entry)) {
      const [symbol, at, value] = [resolved(alias), `${name} ${alias.name}`, values[alias.name]];
      facts.add(`${at} is declared for ${way}`);
      if (value !== undefined) facts.add(`${at} is loaded by ${way}`);
      if (way === 'import') continue;
      const [instance, own] = [
        checker.getDeclaredTypeOfSymbol(symbol),
        checker.getTypeOfSymbol(symbol),
      ];
      if (symbol.flags & ts.SymbolFlags.Type) describe(instance, at);
      if (symbol.flags & ts.SymbolFlags.Value) describe(own, at);
      // The Node package's declarations are handwritten, so they can outlive the code.
      for (const [type, object] of [
        [instance, value?.prototype],
        [own, value],
      ]) {
        for (const { name: key, declarations } of type.getProperties()) {
          if (declarations?.some(isOurs) && key in Object(object)) facts.add(`${at}.${key} exists`);
        }
      }
    }
  }
  console.log(JSON.stringify([...facts]));
}

main();
