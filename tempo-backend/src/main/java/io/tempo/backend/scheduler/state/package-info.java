/**
 * What all parts of the scheduler share: its stored state ({@code SchedulerStateStore}), its
 * settings, the policies of tenants, and its metrics.
 */
package io.tempo.backend.scheduler.state;
