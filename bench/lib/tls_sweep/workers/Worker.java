import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.StringWriter;
import java.security.MessageDigest;
import java.sql.DriverManager;
import java.util.ArrayDeque;
import java.util.HexFormat;
import org.postgresql.jdbc.PgConnection;
import org.postgresql.util.DriverInfo;
import org.postgresql.util.PSQLException;

/** The worker for pgjdbc. */
public class Worker {
    private static final String URL = "jdbc:postgresql://127.0.0.1:%s/?user=postgres&sslmode=require&sslNegotiation=%s";
    private static final ArrayDeque<PgConnection> connections = new ArrayDeque<>();

    public static void main(String[] arguments) throws Exception {
        System.out.println(DriverInfo.DRIVER_VERSION);
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            var words = line.split(" ", 2);
            var data = run(words[0], words[1]).getBytes();
            System.out.println(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(data)));
        }
    }

    private static String run(String command, String argument) throws Exception {
        var connection = connections.peek();
        var texts = new StringWriter();
        switch (command) {
            case "connect" -> {
                var url = URL.formatted((Object[]) argument.split(" "));
                connections.add((PgConnection) DriverManager.getConnection(url));
            }
            case "close" -> connections.remove().close();
            case "copy" -> connection.getCopyAPI().copyOut(argument, texts);
            case "rows" -> {
                var statement = connection.createStatement();
                if (statement.execute(argument)) {
                    for (var rows = statement.getResultSet(); rows.next(); ) texts.write(rows.getString(1));
                }
            }
            case "error" -> {
                try {
                    connection.createStatement().execute(argument);
                } catch (PSQLException error) {
                    texts.write(error.getServerErrorMessage().getMessage());
                }
            }
            case "notifications" -> {
                for (var missing = Integer.parseInt(argument); missing > 0; ) {
                    for (var notification : connection.getNotifications(0)) {
                        texts.write(notification.getParameter());
                        missing--;
                    }
                }
            }
        }
        return texts.toString();
    }
}
