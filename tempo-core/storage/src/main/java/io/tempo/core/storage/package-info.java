/**
 * {@link io.tempo.core.storage.ObjectStore} and its implementation over a local folder. Each cloud
 * store has a subpackage. Nothing here knows blocks or tenants.
 */
package io.tempo.core.storage;
