using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Config;

/// <summary>The [web] section while it is read.</summary>
internal sealed class WebDraft(Position at, ProblemList problems)
{
    private const string UserKeyword = "user";
    private const string TokenKeyword = "token";

    /// <summary>
    /// Minimum length of a token. Tokens should be generated, and a shorter one is probably a weak password.
    /// </summary>
    private const int MinTokenLength = 16;

    private readonly SectionDraft<WebConfig> _settings = new(
        "[web]",
        new WebConfig { At = at },
        WebKeys.All,
        ["user NAME", "token NAME", .. WebKeys.All.Select(known => known.Name)],
        problems
    );
    private readonly List<WebUser> _users = [];

    public void Add(IniEntry entry)
    {
        var words = entry.Name.Split(' ');
        if (words[0] is UserKeyword or TokenKeyword && words.Length == 2)
            AddUser(entry, words[1], words[0] == TokenKeyword);
        else
            _settings.Apply(entry.Name, entry);
    }

    public WebConfig Build()
    {
        // An invalid listen address has already been reported.
        if (!_settings.Has(WebKeys.Listen))
            problems.Error(at, "[web] has no listen address; add one, such as listen = 127.0.0.1:8404");
        return _settings.Model with { Users = [.. _users] };
    }

    private void AddUser(IniEntry entry, string name, bool isToken)
    {
        var entryKind = isToken ? TokenKeyword : UserKeyword;
        var words = entry.Value.Split((char[]?)null, 2, StringSplitOptions.RemoveEmptyEntries);
        WebRole? role = words.FirstOrDefault() switch
        {
            "viewer" => WebRole.Viewer,
            "operator" => WebRole.Operator,
            _ => null,
        };
        if (role is not { } validRole)
        {
            problems.Error(
                entry.At,
                $"[web]: {entryKind} {name} must start with a role (viewer or operator), as in {entryKind} {name} = viewer ..."
            );
            return;
        }

        // The value is secret, so no part of it is shown.
        if (words.Length > 1 && ValueSanitizer.FindComment(words[1]) is not null)
        {
            problems.ErrorIfStrict(
                entry.At,
                $"[web]: {entryKind} {name} is ignored: {ValueSanitizer.CommentError}. If the text is part of the password, hash "
                    + "it with 'dcp secret'"
            );
            return;
        }

        var secret = words.Length > 1 ? UserSecret.Parse(words[1]) : null;
        if (secret?.Text is ['"', _, .., '"'] or ['\'', _, .., '\''])
            problems.Warning(entry.At, $"[web]: {entryKind} {name}: the quotes become part of the value");
        if (isToken && secret?.Text is not { Length: >= MinTokenLength })
            problems.Error(
                entry.At,
                $"[web]: token {name} requires a token of at least {MinTokenLength} characters, or "
                    + $"{WebToken.HashPrefix} followed by its SHA-256 hash in hexadecimal"
            );
        else if (isToken && !WebToken.IsWellFormed(secret!.Text!))
            problems.Error(
                entry.At,
                $"[web]: token {name}: {WebToken.HashPrefix} must be followed by 64 hexadecimal digits"
            );
        else if (secret?.IsMalformedScram == true)
            problems.Error(entry.At, $"[web]: {entryKind} {name}: malformed SCRAM-SHA-256 secret");
        else if (_users.Find(user => user.Name == name && user.IsToken == isToken) is { } existing)
            problems.Error(entry.At, $"[web]: {entryKind} {name} is already defined at {existing.At}");
        else
            _users.Add(new WebUser(name, validRole, secret, isToken, entry.At));
    }
}
