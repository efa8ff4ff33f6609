import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * BookieStopsLast is an agent that makes a standalone close its broker before its bookie. Each has a shutdown hook, and the
 * JVM would run those concurrently. It is one class without lambdas, so that it compiles to one file. Run go generate after
 * a change.
 */
public final class BookieStopsLast implements SignalHandler, Runnable {
    /** BookKeeper's ComponentStarter gives its hook this name. */
    private static final String BOOKIE_HOOK = "component-shutdown-thread";

    private final List<Thread> first = new ArrayList<>();
    private final List<Thread> last = new ArrayList<>();

    public static void premain(String arguments) {
        Signal.handle(new Signal("TERM"), new BookieStopsLast());
    }

    /** Replaces the hooks with one that runs them in order, and exits as the JVM does after a signal. */
    @Override
    public synchronized void handle(Signal signal) {
        try {
            List<Thread> hooks = hooks();
            Runtime.getRuntime().addShutdownHook(new Thread(this, "ordered-shutdown"));
            for (Thread hook : hooks) {
                Runtime.getRuntime().removeShutdownHook(hook);
                (hook.getName().equals(BOOKIE_HOOK) ? last : first).add(hook);
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            System.err.println("the bookie may stop before the broker: " + e);
        }
        System.exit(128 + signal.getNumber());
    }

    private static List<Thread> hooks() throws ReflectiveOperationException {
        Class<?> registry = Class.forName("java.lang.ApplicationShutdownHooks");
        Field field = registry.getDeclaredField("hooks");
        field.setAccessible(true);
        synchronized (registry) {
            @SuppressWarnings("unchecked")
            Map<Thread, Thread> hooks = (Map<Thread, Thread>) field.get(null);
            return new ArrayList<>(hooks.keySet());
        }
    }

    @Override
    public void run() {
        try {
            runAll(first);
            runAll(last);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void runAll(List<Thread> hooks) throws InterruptedException {
        for (Thread hook : hooks) {
            hook.start();
        }
        for (Thread hook : hooks) {
            hook.join();
        }
    }
}
