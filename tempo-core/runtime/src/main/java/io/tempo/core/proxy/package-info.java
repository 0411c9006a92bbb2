/** Chooses the forward proxy of a client, by its configuration or by the usual variables. */
package io.tempo.core.proxy;
