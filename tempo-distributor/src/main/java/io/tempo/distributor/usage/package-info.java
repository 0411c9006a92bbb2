/** Cost attribution: received bytes by tenant and attributes, for {@code /usage_metrics}. */
package io.tempo.distributor.usage;
