/**
 * Credentials and the identities they stand for. This package knows no HTTP; {@code core.server}
 * applies it to requests.
 */
package io.tempo.core.auth;
