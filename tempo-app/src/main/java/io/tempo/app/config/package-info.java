/** Loads a server's configuration, and implements {@code tempo config}. */
package io.tempo.app.config;
