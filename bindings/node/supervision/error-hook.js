'use strict';
// Passes the errors of background work to the option onError. Nothing that the hook does may affect that work.

const { warn } = require('../common/error.js');
const { checkType } = require('../common/values.js');
const { outsideWork } = require('./current.js');
const { failure } = require('./interruption.js');

/** @import { ElectionOptions, FailedWork } from '../index.js' */
/** @typedef {(error: unknown, kind: FailedWork['kind'], name: string, group?: string) => void} ErrorHook */

function ignore() {}

/** @param {ElectionOptions['onError']} onError @returns {ErrorHook} */
function errorHookOf(onError) {
  if (onError === undefined) return ignore;
  checkType('onError', onError, 'function');
  return (error, kind, name, group) =>
    outsideWork(() => {
      Promise.resolve()
        .then(() => onError(error, group === undefined ? { kind, name } : { kind, name, group }))
        .catch((thrown) => warn(failure('onError failed', thrown, 'HANDLER_FAILED')));
    });
}

module.exports = { errorHookOf };
