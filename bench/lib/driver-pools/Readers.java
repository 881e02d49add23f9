import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/** pgjdbc's readers for bench/pipelining: Readers STATEMENTS CLIENTS. Answers each line PORT SECONDS with a count. */
public class Readers {
    public static void main(String[] args) throws Exception {
        var statements = Files.readAllLines(Path.of(args[0]));
        var pools = new HashMap<String, List<Connection>>();
        var threads = Executors.newCachedThreadPool();
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (var line = input.readLine(); line != null; line = input.readLine()) {
            var words = line.split(" ");
            var pool = pools.computeIfAbsent(words[0], port -> new ArrayList<>());
            while (pool.size() < Integer.parseInt(args[1]))
                pool.add(DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + words[0] + "/postgres?user=postgres&sslmode=disable"));

            var endsAt = System.nanoTime() + Long.parseLong(words[1]) * 1_000_000_000;
            var count = 0;
            for (var result : threads.invokeAll(pool.stream().<Callable<Integer>>map(one -> () -> read(one, statements, endsAt)).toList()))
                count += result.get();
            System.out.println(count);
        }
        System.exit(0);
    }

    static int read(Connection connection, List<String> statements, long endsAt) throws Exception {
        var random = ThreadLocalRandom.current();
        var count = 0;
        for (; System.nanoTime() < endsAt; count++) {
            try (var statement = connection.prepareStatement(statements.get(random.nextInt(statements.size())))) {
                statement.setInt(1, random.nextInt(40000, 100000));
                statement.executeQuery().close();
            }
        }
        return count;
    }
}
