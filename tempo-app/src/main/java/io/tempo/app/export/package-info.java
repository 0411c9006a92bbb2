/**
 * The commands {@code export}, which writes the traces that match a query to a file, {@code
 * analyse}, which adds up a sample of them, and {@code import}, which sends saved traces to a
 * server. All stream, so memory does not grow with the number of traces.
 */
package io.tempo.app.export;
