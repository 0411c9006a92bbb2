/**
 * Background work and repeated failures: periodic tasks, priorities, and warnings with a rate
 * limit.
 */
package io.tempo.core.tasks;
