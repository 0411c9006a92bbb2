/**
 * Builds a validated configuration from defaults, a YAML file, environment references and flags,
 * and reads per-tenant overrides. Every problem is reported with its key and line.
 *
 * <p>Flags are listed in the resource {@code flags.conf}. Nothing here opens a listener or a store.
 */
package io.tempo.core.config.loader;
