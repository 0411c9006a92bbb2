/**
 * The typed configuration: one immutable record for each YAML block, with {@link
 * io.tempo.core.config.Config} at the top. Values have been validated by {@code config.loader}, so
 * components trust them.
 */
package io.tempo.core.config;
