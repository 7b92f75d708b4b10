/** In a bundle, an ES module can see the `require` of Node.js, which would miss a bundled package. */
export const isCommonJs = this !== undefined && typeof require === 'function';
