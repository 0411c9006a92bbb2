/**
 * The client that commands use to call a running server. It relies on the documented HTTP API, not
 * on the server's classes.
 */
package io.tempo.app.client;
