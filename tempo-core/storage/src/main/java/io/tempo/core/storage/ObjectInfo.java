package io.tempo.core.storage;

import java.time.Instant;

/**
 * What a listing says of an object.
 *
 * @param size in bytes
 * @param modified when the object was written, or last renamed
 */
public record ObjectInfo(String key, long size, Instant modified) {}
