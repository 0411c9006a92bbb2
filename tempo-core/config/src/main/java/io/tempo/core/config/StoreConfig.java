package io.tempo.core.config;

/** The keys that select and configure an object store; several blocks have them. */
public interface StoreConfig {

    /** The path of the block, for errors: {@code storage.trace}. */
    String key();

    StorageBackend kind();

    StorageConfig.Local local();

    S3Config s3();

    GcsConfig gcs();

    AzureConfig azure();

    /**
     * The bucket and prefix, or the folder, ending in a slash. Endpoints are ignored, since one
     * server may have several names.
     */
    default String root() {
        String root =
                switch (kind()) {
                    case LOCAL -> local().path().toAbsolutePath().normalize().toString();
                    case S3 -> s3().bucket() + "/" + s3().prefix();
                    case GCS -> gcs().bucketName() + "/" + gcs().prefix();
                    case AZURE -> azure().containerName() + "/" + azure().prefix();
                };
        return (kind() + ":" + root + "/").replaceAll("/+", "/");
    }
}
