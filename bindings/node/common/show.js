'use strict';
// How an object that has a toJSON shows itself to console.log: by its class and that. It never shows what toJSON leaves out,
// and never throws: what stands for such an object (a Proxy, a test's stand-in) shows itself as if it had no way of its own.

/** For a method `[inspect.custom]`. */
function show(depth, options, inspect) {
  const { name } = this.constructor;
  if (depth < 0) return options.stylize(`[${name}]`, 'special');
  let shown;
  try {
    shown = this.toJSON();
  } catch {
    return inspect(this, { ...options, depth, customInspect: false });
  }
  return `${name} ${inspect(shown, { ...options, depth })}`;
}

module.exports = { show };
