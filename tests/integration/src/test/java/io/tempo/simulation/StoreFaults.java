package io.tempo.simulation;

import java.io.IOException;
import java.util.function.BiPredicate;

/** Chooses the requests to the store that fail, by their operation and key. Thread-safe. */
public final class StoreFaults {

    private volatile BiPredicate<String, String> failing = (_, _) -> false;
    private volatile BiPredicate<String, String> unanswered = (_, _) -> false;

    StoreFaults() {}

    /** These requests fail without any effect. */
    public void fail(BiPredicate<String, String> requests) {
        failing = requests;
    }

    /** These writes take effect, but their responses are lost. */
    public void loseResponses(BiPredicate<String, String> requests) {
        unanswered = requests;
    }

    public void heal() {
        failing = (_, _) -> false;
        unanswered = (_, _) -> false;
    }

    void beforeRequest(String operation, String key) throws IOException {
        check(failing, operation, key);
    }

    void afterRequest(String operation, String key) throws IOException {
        check(unanswered, operation, key);
    }

    private static void check(BiPredicate<String, String> requests, String operation, String key)
            throws IOException {
        if (requests.test(operation, key)) {
            throw new IOException("the simulated store fails to " + operation + " " + key);
        }
    }
}
