namespace Dcp.Server.Config;

/// <summary>The source of an entry's passwords that expire. Immutable.</summary>
public sealed record PasswordSource
{
    /// <summary>The password does not expire.</summary>
    public static PasswordSource None { get; } = new();

    /// <summary>
    /// The program that prints the password, with its arguments (<see cref="CommandTemplate"/>); null: none.
    /// </summary>
    public string? Command { get; init; }

    /// <summary>The file that holds the password; <c>%u</c> stands for the user. Null: none.</summary>
    public string? File { get; init; }

    /// <summary>Time for which the command's output is used as the password.</summary>
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Time limit for the program.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    public bool IsSet => Command is not null || File is not null;
}
