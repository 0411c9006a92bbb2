/**
 * The parts that the whole scheduler shares: its stored state ({@code SchedulerStateStore}), its
 * settings, the tenants' policies, and its metrics.
 */
package io.tempo.backend.scheduler.state;
