/**
 * Tests of the packaged jar between hosts. {@code Network} is a router with a DNS server and a
 * packet filter, and each {@code Host} is a set of Linux namespaces with one process. They run only
 * under {@code tests/hosts/run}, which isolates them from the machine.
 */
package io.tempo.hosts;
