/**
 * The TraceQL language: text in, a checked syntax tree out. {@link io.tempo.core.traceql.TraceQl}
 * is the door; the tree is made of sealed interfaces and records that know their place in the text.
 * Nothing here reads spans: evaluation lives elsewhere and never comes back in.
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
