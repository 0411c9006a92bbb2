/** Loads a server's configuration, and has the commands of {@code tempo config}. */
package io.tempo.app.config;
