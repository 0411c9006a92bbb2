/**
 * Analyzes one trace: how its request ended, which span caused a failure, and which calls it made.
 * Searches attach the result to their traces, and TraceQL has it as {@code trace:outcome}.
 */
package io.tempo.core.cause;
