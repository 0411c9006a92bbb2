/**
 * The model test of the data lifecycle, {@link io.tempo.lifecycle.LifecycleModelTest}.
 *
 * <p>A seed gives a {@link io.tempo.lifecycle.Scenario}: a sequence of {@link
 * io.tempo.lifecycle.Event}s. The {@link io.tempo.lifecycle.Oracle} knows, from the manual alone,
 * which spans must be visible, hidden or erased. {@link io.tempo.lifecycle.VisibleSpans} compares a
 * scan with it, and {@link io.tempo.lifecycle.StoredValues} the bytes of all objects and files.
 * {@link io.tempo.lifecycle.QueryChecks} compares other queries with that scan. None of them uses a
 * class of the product.
 *
 * <p>A new mechanism that stores, moves or deletes spans needs an event that provokes it.
 */
package io.tempo.lifecycle;
