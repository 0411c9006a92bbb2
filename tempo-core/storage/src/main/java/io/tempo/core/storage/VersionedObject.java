package io.tempo.core.storage;

/**
 * The content of an object with its version.
 *
 * @param version opaque; changes whenever the content does
 */
public record VersionedObject(byte[] content, String version) {}
