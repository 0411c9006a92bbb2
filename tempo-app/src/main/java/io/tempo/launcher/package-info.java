/**
 * The jar's entry: chooses the Java, its options and the start-up cache. Compiled for Java 17, and
 * uses no other part of the project.
 */
package io.tempo.launcher;
