/**
 * The part of an object store that is the same for all clouds: retries, hedged reads, metrics,
 * paged listings, uploads in parts and conditional writes.
 *
 * <p>A cloud's package implements {@link io.tempo.core.storage.bucket.Bucket}, one request per
 * method, and extends {@link io.tempo.core.storage.bucket.BucketStore}. No vendor's library is used
 * here.
 */
package io.tempo.core.storage.bucket;
