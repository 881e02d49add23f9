using Dcp.Client;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>
/// Translates a URL's parameters to the settings and entry keys that have libpq's effect. Each other parameter gets a
/// warning, or an error if the connection would be less secure without it.
/// </summary>
internal sealed class UrlParameters
{
    /// <summary>libpq's parameters that have another name here, as a setting and as an entry's key.</summary>
    private static readonly Dictionary<string, string> s_tlsKeyByParameter = new(StringComparer.Ordinal)
    {
        ["sslmode"] = "server_tls_sslmode",
        ["sslrootcert"] = "server_tls_ca_file",
        ["sslcert"] = "server_tls_cert_file",
        ["sslkey"] = "server_tls_key_file",
        ["sslnegotiation"] = "server_tls_sslnegotiation",
    };

    private static readonly string[] s_tlsVersions = ["tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3"];

    private readonly OrderedDictionary<string, string> _parameters;
    private readonly VariableEntries _entries;
    private readonly Position _at;

    internal UrlParameters(IReadOnlyDictionary<string, string> parameters, Position at, VariableEntries entries)
    {
        (_parameters, _at, _entries) = (new(parameters, StringComparer.Ordinal), at, entries);
        AddDefaultCertificate();

        // With a file, its settings take the place of libpq's defaults.
        if (LibpqSecurity.Resolve(_parameters, name => entries.HasFile ? null : entries.Variables[name]) is { } error)
        {
            entries.Problems.Error(at, error);
            return;
        }

        CheckRootCertificate();
        ReadTlsVersions();
        TranslateHostOptions();
        if (_parameters.Remove("fallback_application_name", out var fallback))
            _parameters.TryAdd("application_name", fallback);
        foreach (var (name, value) in _parameters.Where(pair => !NeedsNoTranslation(pair.Key, pair.Value)))
            Translate(name, value, parameters.ContainsKey(name) ? null : FindVariablePosition(name));
    }

    /// <summary>The settings of [pgbouncer], each with the parameter that it comes from.</summary>
    internal List<(string Parameter, string Setting, Variable Value)> Settings { get; } = [];

    /// <summary>The TLS settings, which may stand in [pgbouncer] or in the entry.</summary>
    internal List<(string Key, Variable Value)> TlsKeys { get; } = [];

    /// <summary>The other keys of the entry in [databases].</summary>
    internal List<(string Key, string? Value)> EntryKeys { get; } = [];

    /// <summary>The parameter is handled elsewhere, or asks for what dcp does anyway.</summary>
    private static bool NeedsNoTranslation(string name, string value) =>
        (name, value)
            is
                ("user" or "password" or "passfile", _)
                or
                ("dbname", WildcardEntry.CatchAll)
                or
                ("gssencmode", "disable")
                or
                ("sslcompression" or "requiressl", "0")
                or
                ("sslsni", "1")
                or
                ("min_protocol_version" or "max_protocol_version", "3.0")
                or
                ("client_encoding", "auto");

    private static string GetHint(string name) =>
        name switch
        {
            "keepalives" or "keepalives_idle" or "keepalives_interval" or "keepalives_count" or "tcp_user_timeout" =>
                ": use dcp's tcp_ settings",
            "sslpassword" => ": the key must not be encrypted",
            "hostaddr" => ": dcp resolves the host's name",
            _ => SettingsTable.Find(name) is null ? "" : $": set {DcpVariables.GetVariableName(name)}",
        };

    private void Translate(string name, string value, Position? variablePosition)
    {
        if (s_tlsKeyByParameter.TryGetValue(name, out var key))
            TlsKeys.Add((key, new(value, variablePosition ?? _at)));
        else if (name == "connect_timeout")
            Settings.Add((name, "server_connect_timeout", new(value, _at)));
        else if (DatabaseKeys.All.Any(known => known.Name == name))
            EntryKeys.Add((name, value));
        else if (name == "ssl" && value is not ("false" or "0" or "disable" or "allow" or "prefer"))
            _entries.Problems.Error(_at, "URL parameter ssl must be true: use sslmode for other modes");
        else if (LibpqSecurity.FindSimilar(name) is { } similar && similar != name)
            _entries.Problems.Error(
                _at,
                $"unknown URL parameter {SettingsTable.Truncate(name)}; did you mean {similar}?"
            );
        else
            _entries.Problems.Warning(_at, $"URL parameter {SettingsTable.Truncate(name)} is ignored{GetHint(name)}");
    }

    private Position? FindVariablePosition(string parameter) =>
        LibpqSecurity.GetVariable(parameter) is { } name && !_entries.HasFile && _entries.Variables.HasAny(name)
            ? new Position(name, 0)
            : null;

    private void AddDefaultCertificate()
    {
        var mayHaveOtherCertificate =
            _entries.HasFile || _entries.Variables.HasAny("DCP_SERVER_TLS_CERT_FILE", "SERVER_TLS_CERT_FILE");
        if (mayHaveOtherCertificate)
            return;
        foreach (
            var (name, file) in new LibpqLogin(_parameters, variable => _entries.Variables[variable]).FindCertificate()
        )
            _parameters[name] = file;
    }

    private void CheckRootCertificate()
    {
        var mayHaveOtherCaFile =
            _entries.HasFile || _entries.Variables.HasAny("DCP_SERVER_TLS_CA_FILE", "SERVER_TLS_CA_FILE");
        switch (_parameters.GetValueOrDefault("sslmode"), _parameters.ContainsKey("sslrootcert"))
        {
            case ("verify-ca", false) when !mayHaveOtherCaFile:
                _entries.Problems.Error(_at, LibpqSecurity.MissingAuthorityError);
                break;

            // In these modes, libpq answers an untrusted certificate by connecting without TLS.
            case ("allow" or "prefer", true):
            case (null, true) when !_entries.HasFile && !HasModeVariable():
                _entries.Problems.Warning(_at, "sslrootcert has no effect unless sslmode is require or stricter");
                break;
        }

        bool HasModeVariable() => _entries.Variables.HasAny("DCP_SERVER_TLS_SSLMODE", "SERVER_TLS_SSLMODE");
    }

    private void ReadTlsVersions()
    {
        const string MinParameter = "ssl_min_protocol_version";
        const string MaxParameter = "ssl_max_protocol_version";
        if (!(_parameters.Remove(MinParameter, out var min) | _parameters.Remove(MaxParameter, out var max)))
            return;
        var minIndex = Array.IndexOf(s_tlsVersions, min?.ToLowerInvariant() ?? "tlsv1.2");
        var maxIndex = Array.IndexOf(s_tlsVersions, max?.ToLowerInvariant() ?? "tlsv1.3");
        if (minIndex < 0 || maxIndex < minIndex)
        {
            _entries.Problems.Error(_at, $"{MinParameter} and {MaxParameter} must be a range within TLSv1 to TLSv1.3");
            return;
        }

        var versions = s_tlsVersions[minIndex..(maxIndex + 1)]
            .Select(version => version == "tlsv1" ? "tlsv1.0" : version);
        Settings.Add(
            (min is null ? MaxParameter : MinParameter, "server_tls_protocols", new(string.Join(',', versions), _at))
        );
    }

    private void TranslateHostOptions()
    {
        // libpq starts at the first host each time. An entry's "disable" would stay on a standby after one failure.
        var order = _parameters.GetValueOrDefault("load_balance_hosts");
        var hasCockroachKeys = _parameters.Keys.Any(name => name is "flavor" or "node_list" or "locality");
        if (order == "disable" || (order is null && !hasCockroachKeys))
            _parameters["load_balance_hosts"] = "first";

        // libpq's timeout is for each host, and dcp's for all of them.
        if (int.TryParse(_parameters.GetValueOrDefault("connect_timeout"), out var seconds))
            _parameters["connect_timeout"] = $"{Math.Max(seconds, 0L) * _parameters["host"].Split(',').Length}";
    }
}
