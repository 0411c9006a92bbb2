/**
 * The TraceQL language, from text to a validated syntax tree. {@link io.tempo.core.traceql.TraceQl}
 * is the entry point. The tree consists of sealed interfaces and records that know their position
 * in the text. Nothing here reads spans or depends on the evaluation.
 *
 * <p>The main groups of classes, each with the one to read first:
 *
 * <ul>
 *   <li>The tree: {@code Query}, with {@code Pipeline}, {@code Stage}, {@code FieldExpression} and
 *       {@code MetricsFunction}.
 *   <li>Parsing: {@code Parser}, with {@code Lexer}, {@code FieldParser} and {@code MetricsParser}.
 *   <li>Checking and printing: {@code Validator}, {@code CanonicalText}.
 *   <li>Half-typed queries of the tag API: {@code TagQuery}.
 * </ul>
 */
package io.tempo.core.traceql;
