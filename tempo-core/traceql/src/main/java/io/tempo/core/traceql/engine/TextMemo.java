package io.tempo.core.traceql.engine;

import io.tempo.core.columns.ByteStrings;

/** Tests strings of one list by id, each of them once at most. For one thread. */
final class TextMemo {

    private static final byte NO = 1;
    private static final byte YES = 2;

    private final ByteStrings strings;
    private final TextTest test;

    /** By id: 0 where the string has not been tested yet. Empty until the first test. */
    private byte[] known = {};

    TextMemo(ByteStrings strings, TextTest test) {
        this.strings = strings;
        this.test = test;
    }

    boolean test(int id) {
        byte answer = id < known.length ? known[id] : 0;
        return answer == 0 ? first(id) : answer == YES;
    }

    private boolean first(int id) {
        if (known.length == 0) {
            known = new byte[strings.size()];
        }
        boolean holds = test.test(strings.bytes(), strings.offset(id), strings.length(id));
        known[id] = holds ? YES : NO;
        return holds;
    }
}
