'use strict';
// Hides credentials in the text of an error. error_report.py has the same patterns.

/**
 * A password may hold a '/'. A path or query with an '@', as in a stack's `file:///app/node_modules/@nestjs`, is no login.
 * A PostgreSQL role alone is no secret, and a feed's printed command needs it.
 */
const LOGIN =
  /:\/\/(?!(?<=postgres(?:ql)?:\/\/)[\w.-]+@[^\s@]*(?!\S))(?:[^\s/:"?#]*:(?!\d{1,5}[/?#])[^\s"]{0,4096}|[^\s/"?#]*)@/g;
/** The same inside another URL, or in JSON. */
const ESCAPED_LOGIN =
  /((?!:\/\/)(?::|%(?:25)?3A)(?:\\{0,7}\/|%(?:25)?2F){2})[^\s"]{0,4096}(@|%(?:25)?40)/gi;
/** In a query or a connection string. A keyword argument in a line of source is left alone. */
const SECRET_PARAMETER =
  /((?:(?:[?&]|%3F|%26)[\w-]{0,40}(?:pass|pwd|password|auth|secret|token|key|sig|signature)|(?<!\(|, )(?:password|pwd|secret))(?:=|%3D))(?:'[^'\n]*'|"[^"\n]*"|[^\s&"']+)/gi;

/** A webhook has its secret in the path. Python's clients name a path without its host. */
const HTTP_PATH = /(https?:(?:\\?\/){2}[^\s/\\"?#]{0,300}|url: )((?:\\?\/[^\s/\\"'?#<>]*)+)/gi;
const LONG_SEGMENT = /[^/\\]{20,}/g;
/** Zapier's secret is short, and last. */
const HOOK_SEGMENT = /[^/\\]{20,}|[^/\\]{4,}(?=[/\\]*$)/g;

/** @param {string} _url @param {string} host @param {string} path */
const maskedPath = (_url, host, path) =>
  host + path.replace(/\/hook/i.test(host) ? HOOK_SEGMENT : LONG_SEGMENT, '***');

/** A parameter or a part of a path may be a secret, or a URL with one. @param {string} text */
function maskedParameters(text) {
  return text
    .replace(ESCAPED_LOGIN, '$1***$2')
    .replace(SECRET_PARAMETER, '$1***')
    .replace(HTTP_PATH, maskedPath);
}

/** Hides the credentials of each URL. @param {string} text */
function masked(text) {
  return maskedParameters(text.replace(LOGIN, '://***@'));
}

module.exports = { masked, maskedParameters };
