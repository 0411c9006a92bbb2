/** {@code tempo config}: commands for configuration files. */
package io.tempo.app.config;
