package io.tempo.core.traceql;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Completes the tokens of a half-typed query. */
final class TagQueryRepair {

    private TagQueryRepair() {}

    /** Whether a comparison waits for its value, between the quotes that the editor has set. */
    static boolean hasEmptyValue(List<Token> tokens) {
        for (int i = 0; i + 1 < tokens.size(); i++) {
            if (isEmptyValue(tokens.get(i), tokens.get(i + 1))) {
                return true;
            }
        }
        return false;
    }

    /**
     * The first stage, in which each comparison without a value is replaced by {@code true}, and
     * with its missing braces.
     */
    static List<Token> repair(List<Token> tokens) {
        List<Token> repaired = new ArrayList<>();
        int index = 0;
        while (!endsStage(tokens.get(index))) {
            int fieldTokens = fieldTokens(tokens, index);
            if (fieldTokens > 0 && isComparison(tokens.get(index + fieldTokens))) {
                Token comparison = tokens.get(index + fieldTokens);
                Token value = tokens.get(index + fieldTokens + 1);
                boolean empty = isEmptyValue(comparison, value);
                if (empty || isValueMissing(value)) {
                    repaired.add(Token.of(Token.Type.WORD, "true", tokens.get(index).at()));
                    index += fieldTokens + (empty ? 2 : 1);
                    continue;
                }
            }
            repaired.add(tokens.get(index++));
        }
        return closed(repaired, tokens.get(index).at());
    }

    /**
     * Returns the tokens before a syntax error. The incomplete condition becomes {@code true}, and
     * the rest is dropped.
     *
     * @return empty if there is nothing
     */
    static List<Token> before(List<Token> tokens, Position mistake) {
        int end = 0;
        while (end < tokens.size() - 1 && isBefore(tokens.get(end).at(), mistake)) {
            end++;
        }
        int closed = 0;
        while (end > 0) {
            Token token = tokens.get(end - 1);
            if (token.isSymbol(")")) {
                closed++;
            } else if (closed > 0) {
                closed -= token.isSymbol("(") ? 1 : 0;
            } else if (token.isSymbol("(")
                    || token.isSymbol("{")
                    || token.isSymbol("&&")
                    || token.isSymbol("||")) {
                List<Token> before = new ArrayList<>(tokens.subList(0, end));
                before.add(Token.of(Token.Type.WORD, "true", mistake));
                return closed(before, mistake);
            }
            end--;
        }
        return List.of();
    }

    private static boolean isBefore(Position a, Position b) {
        return a.line() < b.line() || (a.line() == b.line() && a.column() < b.column());
    }

    /** Returns the tokens with all braces and parentheses closed, and with an end token. */
    private static List<Token> closed(List<Token> tokens, Position end) {
        Deque<String> open = new ArrayDeque<>();
        for (Token token : tokens) {
            if (token.isSymbol("{")) {
                open.push("}");
            } else if (token.isSymbol("(")) {
                open.push(")");
            } else if (!open.isEmpty() && token.isSymbol(open.peek())) {
                open.pop();
            }
        }
        List<Token> closed = new ArrayList<>(tokens);
        open.forEach(symbol -> closed.add(Token.of(Token.Type.SYMBOL, symbol, end)));
        closed.add(Token.of(Token.Type.END, "", end));
        return closed;
    }

    private static boolean endsStage(Token token) {
        return token.isSymbol("|")
                || token.type() == Token.Type.END
                || token.type() == Token.Type.ERROR;
    }

    /** How many tokens, from an index on, are an attribute or an intrinsic: 0, 1 or 2. */
    private static int fieldTokens(List<Token> tokens, int index) {
        Token token = tokens.get(index);
        return switch (token.type()) {
            case ATTRIBUTE -> 1;
            case WORD -> Intrinsics.bare(token.text()).isPresent() ? 1 : 0;
            case INTRINSIC_SCOPE -> tokens.get(index + 1).type() == Token.Type.WORD ? 2 : 0;
            case SYMBOL, IDENTIFIER, STRING, INT, FLOAT, DURATION, ERROR, END -> 0;
        };
    }

    private static boolean isComparison(Token token) {
        Operator operator =
                token.type() == Token.Type.SYMBOL ? Operator.ofSymbol(token.text()) : null;
        return operator != null && !operator.isArithmetic() && !operator.isLogical();
    }

    private static boolean isEmptyValue(Token comparison, Token value) {
        return (comparison.isSymbol("=") || comparison.isSymbol("=~"))
                && value.value() instanceof Static.StringValue(String text)
                && text.isEmpty();
    }

    private static boolean isValueMissing(Token token) {
        return token.type() == Token.Type.END
                || token.type() == Token.Type.ERROR
                || token.isSymbol("}")
                || token.isSymbol(")")
                || token.isSymbol("&&")
                || token.isSymbol("||");
    }
}
