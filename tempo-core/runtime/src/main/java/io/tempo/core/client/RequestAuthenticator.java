package io.tempo.core.client;

import com.linecorp.armeria.common.HttpHeadersBuilder;

import java.io.IOException;

/** Adds authentication to the outgoing requests to one server. Thread-safe. */
public interface RequestAuthenticator extends AutoCloseable {

    /**
     * Sets the headers for one attempt.
     *
     * @throws IOException if credentials cannot be had now; the request is retried later
     */
    void authenticate(ReceiverUrl url, HttpHeadersBuilder headers, byte[] body) throws IOException;

    /** Notes that the receiver answered 401; true if another attempt would use new credentials. */
    default boolean renew() {
        return false;
    }

    @Override
    default void close() {}
}
