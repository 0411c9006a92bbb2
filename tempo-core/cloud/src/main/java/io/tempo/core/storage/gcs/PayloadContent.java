package io.tempo.core.storage.gcs;

import com.google.api.client.http.AbstractInputStreamContent;

import io.tempo.core.storage.bucket.RequestPayload;

import java.io.InputStream;

/** Adapts a {@link RequestPayload} to the request body of Google's HTTP client. */
final class PayloadContent extends AbstractInputStreamContent {

    private final RequestPayload payload;

    PayloadContent(RequestPayload payload) {
        super(RequestPayload.CONTENT_TYPE);
        this.payload = payload;
    }

    @Override
    public InputStream getInputStream() {
        return payload.open();
    }

    @Override
    public long getLength() {
        return payload.length();
    }

    @Override
    public boolean retrySupported() {
        return true;
    }
}
