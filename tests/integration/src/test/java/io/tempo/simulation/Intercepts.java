package io.tempo.simulation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a public static method that the product calls in place of the method or static field with
 * the same name. It has the same parameters, preceded by the receiver of an instance method.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Intercepts {

    /** The binary names of the types through which the product refers to the member. */
    String[] value();

    /** The top-level classes whose calls are redirected; empty for all classes of the product. */
    String[] in() default {};

    /** The member's name, if it differs from that of the marked method. */
    String member() default "";
}
