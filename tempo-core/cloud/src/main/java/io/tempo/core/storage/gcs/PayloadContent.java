package io.tempo.core.storage.gcs;

import com.google.api.client.http.AbstractInputStreamContent;

import io.tempo.core.storage.bucket.Payload;

import java.io.InputStream;

/** A {@link Payload} as the body of a request of Google's client. */
final class PayloadContent extends AbstractInputStreamContent {

    private final Payload payload;

    PayloadContent(Payload payload) {
        super(Payload.CONTENT_TYPE);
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
