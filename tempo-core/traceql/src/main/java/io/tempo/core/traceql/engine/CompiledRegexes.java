package io.tempo.core.traceql.engine;

import com.google.re2j.Pattern;

import io.tempo.core.regex.Regexes;
import io.tempo.core.regex.RequiredText;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Regular expressions of one query, each compiled once: RE2 syntax, the whole text has to match,
 * dot matches line ends. Time to match is linear in the text. Thread-safe.
 */
final class CompiledRegexes {

    private final Map<String, TextTest> compiled = new ConcurrentHashMap<>();

    TextTest get(String pattern) {
        return compiled.computeIfAbsent(pattern, CompiledRegexes::compile);
    }

    private static TextTest compile(String pattern) {
        TextTest simple = WildcardTest.of(pattern);
        if (simple != null) {
            return simple;
        }
        Pattern regex;
        try {
            regex = Regexes.compile(pattern);
        } catch (IllegalArgumentException e) {
            throw new TraceQlEvaluationException("invalid regular expression: " + e.getMessage());
        }
        RequiredText required = RequiredText.of(pattern);
        return (bytes, offset, length) ->
                required.mayMatch(bytes, offset, offset + length)
                        && Regexes.matches(regex, bytes, offset, length);
    }
}
