package io.tempo.core.model;

/**
 * Size thresholds that tests lower, so that little data reaches the code for large blocks and large
 * stores. Each is the system property {@code tempo.size.NAME}. They are not part of the
 * configuration, since all processes of a store must agree on them. Thread-safe.
 */
public final class SizeThresholds {

    private SizeThresholds() {}

    /**
     * Returns a threshold, in the unit that ends its name. Call it once, for a constant.
     *
     * @throws IllegalArgumentException if the property is set, but not to a positive integer
     */
    public static int get(String name, int defaultValue) {
        String property = "tempo.size." + name;
        String text = System.getProperty(property);
        if (text == null) {
            return defaultValue;
        }
        if (!text.matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(
                    "%s: expected a positive integer of up to 9 digits, found \"%s\""
                            .formatted(property, text));
        }
        return Integer.parseInt(text);
    }
}
