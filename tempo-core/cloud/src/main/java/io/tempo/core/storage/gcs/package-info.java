/**
 * Objects in a bucket of Google Cloud Storage, over its JSON API.
 *
 * <p>Only {@link io.tempo.core.storage.gcs.GcsObjectStore} is public. No other package uses
 * Google's client libraries, and they are loaded only for the backend {@code gcs}.
 */
package io.tempo.core.storage.gcs;
