using System.Collections;
using System.Text.RegularExpressions;

namespace Dcp.Server.Config;

/// <summary>The environment of a process, as far as it configures dcp. Immutable.</summary>
internal sealed partial class EnvironmentVariables
{
    internal const string Prefix = "DCP_";

    /// <summary>
    /// Set by the container image. dcp does not detect containers itself, because it may be run in one that is not its
    /// image.
    /// </summary>
    internal const string ContainerVariable = "DCP_CONTAINER";

    /// <summary>Lets variables override a file. Without it, a stray variable cannot change a file's meaning.</summary>
    internal const string OverrideVariable = "DCP_OVERRIDE";

    /// <summary>Holds the URLs of the command line, one per line, where the process list does not show them.</summary>
    internal const string UrlArgumentsVariable = "DCP_COMMAND_LINE";

    internal const string FileSuffix = "_FILE";

    private readonly Dictionary<string, string> _values;

    internal EnvironmentVariables(IEnumerable<KeyValuePair<string, string>> all) =>
        _values = all.Where(variable => !IsServiceLink(variable)).ToDictionary(StringComparer.Ordinal);

    internal static EnvironmentVariables None { get; } = new([]);

    /// <summary>The directory in which the image's paths begin; empty for the root.</summary>
    internal string RootDirectory { get; init; } = "";

    internal IEnumerable<string> Names => _values.Keys.Order(StringComparer.Ordinal);

    internal bool IsInContainer => IsOn(ContainerVariable);

    internal bool OverridesFiles => IsInContainer || IsOn(OverrideVariable);

    /// <summary>Null if the variable is not set.</summary>
    internal string? this[string name] => _values.GetValueOrDefault(name);

    internal static EnvironmentVariables FromProcess() =>
        new(
            Environment
                .GetEnvironmentVariables()
                .Cast<DictionaryEntry>()
                .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value ?? ""))
        );

    /// <summary>One of the variables, or its _FILE variant, is set and not empty.</summary>
    internal bool HasAny(params string[] names) =>
        names.Any(name => !string.IsNullOrWhiteSpace(this[name] + this[name + FileSuffix]));

    private bool IsOn(string name) =>
        Schema.ValueKinds.Boolean.TryParse(this[name]?.Trim() ?? "", out var isOn) && isOn;

    /// <summary>
    /// Kubernetes sets variables for each Service. With one that is called pgbouncer, PGBOUNCER_PORT is
    /// <c>tcp://10.0.0.1:6432</c>, which is not meant as a setting.
    /// </summary>
    private static bool IsServiceLink(KeyValuePair<string, string> variable) =>
        (
            variable.Key.EndsWith("_PORT", StringComparison.Ordinal)
            && variable.Value.Split("://") is ["tcp" or "udp" or "sctp", _]
        ) || ServiceLinkPattern().IsMatch(variable.Key);

    [GeneratedRegex("_SERVICE_(HOST$|PORT($|_))|_PORT_[0-9]+_(TCP|UDP|SCTP)")]
    private static partial Regex ServiceLinkPattern();
}
