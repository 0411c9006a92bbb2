package io.tempo.core.auth;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A permission of a token. No role includes another. */
public enum Role {
    /** Sends spans. */
    WRITE,
    /** Runs queries, and reads series and limits. */
    READ,
    /** Redacts traces and changes limits. */
    ADMIN;

    /** The role with this lower-case name, if there is one. */
    public static Optional<Role> named(String name) {
        return Arrays.stream(values()).filter(role -> role.toString().equals(name)).findFirst();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
