/**
 * Pins: copies of single traces that stay in the store after retention has deleted their blocks.
 */
package io.tempo.core.storage.pins;
