/**
 * Objects as block blobs in a container of Azure Blob Storage.
 *
 * <p>Only {@link io.tempo.core.storage.azure.AzureObjectStore} is public. No other package uses the
 * Azure SDK, and it is loaded only for the backend {@code azure}.
 */
package io.tempo.core.storage.azure;
