using System.Buffers;
using Dcp.SystemTests.Support;
using Dcp.Wire;

namespace Dcp.SystemTests.Wire;

/// <summary>
/// Messages that are sent to both the database and the pooler. A step's messages are sent together, and its responses
/// are awaited before the next. Between steps the pooler gives the client another server, if possible.
/// </summary>
internal sealed record WireScript(params Action<IBufferWriter<byte>>[][] Steps)
{
    internal static readonly string[] EveryMode = ["session", "transaction", "statement"];
    internal static readonly string[] SessionAndTransactionModes = ["session", "transaction"];
    internal static readonly string[] SessionModeOnly = ["session"];

    /// <summary>
    /// Pool modes in which the pooler must behave like the database: statement pooling has no transactions, and only
    /// session pooling keeps every state.
    /// </summary>
    internal string[] Modes { get; init; } = SessionAndTransactionModes;

    /// <summary>The script's session state keeps the client on its server.</summary>
    internal bool PinsServer { get; init; }

    internal string User { get; init; } = Users.Trust;

    /// <summary>
    /// The client's password, for any authentication method. Null if the client answers no authentication request.
    /// </summary>
    internal string? Password { get; init; }

    /// <summary>Sent in place of the client's first authentication response.</summary>
    internal Action<IBufferWriter<byte>>? AuthResponse { get; init; }

    /// <summary>The database to log in to; null for the test's database.</summary>
    internal string? Database { get; init; }

    /// <summary>Startup parameters other than user and database.</summary>
    internal KeyValuePair<string, string>[] StartupParameters { get; init; } = [];

    /// <summary>Sent in place of a startup packet.</summary>
    internal Action<IBufferWriter<byte>>? CustomStartup { get; init; }

    /// <summary>SQL that prepares the database for the script, run directly and as its owner.</summary>
    internal string SetupSql { get; init; } = "";

    internal void WriteStartup(IBufferWriter<byte> output, string database)
    {
        if (CustomStartup is not null)
            CustomStartup(output);
        else
            FrontendMessages.WriteStartupMessage(
                output,
                StartupCode.Protocol30,
                [new("user", User), new("database", Database ?? database), .. StartupParameters]
            );
    }
}
