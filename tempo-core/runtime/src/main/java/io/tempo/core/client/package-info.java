/** Clients of the servers that the configuration names. */
package io.tempo.core.client;
