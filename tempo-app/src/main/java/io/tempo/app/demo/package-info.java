/**
 * The example traffic of {@code tempo demo} and of the manual's pictures: an invented shop whose
 * spans follow OpenTelemetry's semantic conventions.
 */
package io.tempo.app.demo;
