/**
 * The schema of the configuration, and untyped values that were decoded against it. Every key, with
 * its type and default, is one line of the resource {@code schema.conf}.
 *
 * <p>This package knows neither the typed records nor the loader. Components use only its value and
 * error types, such as {@link io.tempo.core.config.schema.Secret}.
 */
package io.tempo.core.config.schema;
