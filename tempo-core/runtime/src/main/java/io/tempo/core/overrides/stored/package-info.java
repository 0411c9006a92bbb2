/**
 * Limits that tenants set through {@code /api/overrides}: their objects in a store, the polling
 * that brings them to each process, and the API. The document itself is {@code UserLimits}.
 */
package io.tempo.core.overrides.stored;
