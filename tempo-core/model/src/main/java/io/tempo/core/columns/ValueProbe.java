package io.tempo.core.columns;

import io.tempo.core.regex.RequiredText;

import java.util.OptionalDouble;

/**
 * A cheap test for wanted values; see {@link TraceTable#tracesWith}.
 *
 * @param text what a wanted text contains
 * @param number a wanted integer or float; empty if no number is wanted
 */
public record ValueProbe(RequiredText text, OptionalDouble number) {}
