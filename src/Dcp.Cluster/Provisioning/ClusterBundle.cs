using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Dcp.Cluster.Config;
using Dcp.Cluster.Distribution;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// An archive of the files that every host of a cluster needs, which <c>init</c> writes and <c>join</c> reads:
/// corosync.conf, the key, and the configurations of Pacemaker and dcp. Any host with it can become a member, so only
/// its owner may read it.
/// </summary>
internal sealed record ClusterBundle(
    string CorosyncConf,
    byte[] AuthKey,
    string Cib,
    string PoolerConfig,
    string NodesText
)
{
    internal const string PoolerConfigPath = "/etc/dcp/dcp.ini";

    private const string ConfFileName = "corosync.conf";
    private const string KeyFileName = "authkey";
    private const string CibFileName = "cib.xml";
    private const string PoolerFileName = "dcp.ini";
    private const string NodesFileName = "nodes";
    private const string DigestFileName = "sha256";
    private const string ExtrasPrefix = "files/";
    private const string ExtrasDigestName = "files.sha256";

    /// <summary>The users, rules and certificates. A bundle stores their digest in a file of its own.</summary>
    internal ConfigSet Extras { get; init; } = ConfigSet.Empty;

    internal DateTimeOffset CreatedAt { get; init; } = TimeProvider.System.GetUtcNow();

    /// <param name="key">The key of an earlier bundle of the same cluster; null for a new one.</param>
    internal static ClusterBundle Create(ClusterConfig config, string poolerConfig, byte[]? key) =>
        Create(
            Corosync.CorosyncConf.Write(config.Name, config.Nodes, config.Timing, config.QuorumDevice),
            key ?? Corosync.AuthKey.Create(),
            Pacemaker.Cib.CreateDocument(config.ToModel(PoolerConfigPath)).ToString(),
            poolerConfig,
            config.Nodes
        );

    internal static ClusterBundle Create(
        string corosyncConf,
        byte[] key,
        string cib,
        string poolerConfig,
        IReadOnlyList<Corosync.ClusterNode> nodes
    ) =>
        new(
            corosyncConf,
            key,
            cib,
            poolerConfig,
            string.Concat(nodes.Select(node => $"{node.Name} {string.Join(' ', node.Addresses)}\n"))
        );

    internal bool HasQuorumDevice => CorosyncConf.Contains(Corosync.QuorumDevice.ModelLine, StringComparison.Ordinal);

    /// <summary>Time after which a watchdog resets its host; null without one.</summary>
    internal int? WatchdogSeconds => Pacemaker.Cib.ReadWatchdogSeconds(XElement.Parse(Cib));

    /// <summary>The name and addresses of each node.</summary>
    internal IReadOnlyList<(string Name, string[] Addresses)> Members =>
        [
            .. NodesText
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => line.Split(' '))
                .Select(words => (words[0], words[1..])),
        ];

    internal void Write(string path)
    {
        using MemoryStream file = new();
        using (TarWriter writer = new(file, leaveOpen: true))
        {
            foreach (
                var (name, content) in ListMainFiles()
                    .Append((DigestFileName, Encoding.ASCII.GetBytes(ComputeDigest())))
                    .Concat(ListExtraFiles())
            )
            {
                using MemoryStream data = new(content);
                writer.WriteEntry(
                    new PaxTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = data,
                        Mode = ClusterFiles.OwnerOnly,
                        ModificationTime = CreatedAt,
                    }
                );
            }
        }

        ClusterFiles.WriteAtomically(path, file.ToArray(), ClusterFiles.OwnerOnly);
    }

    private static (Dictionary<string, byte[]> Files, DateTimeOffset CreatedAt) ReadArchive(string path)
    {
        Dictionary<string, byte[]> files = [];
        DateTimeOffset createdAt = default;
        try
        {
            using var file = File.OpenRead(path);
            using TarReader reader = new(file);
            while (reader.GetNextEntry() is { } entry)
            {
                if (entry.DataStream is not { } data || entry.Length > ConfigSet.MaxSize)
                    continue;
                using MemoryStream content = new();
                data.CopyTo(content);
                files[entry.Name] = content.ToArray();
                createdAt = entry.ModificationTime;
            }

            return (files, createdAt);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ClusterInputException($"{path}: no such file; create it with 'dcp cluster init'", e);
        }
        catch (Exception e) when (e is EndOfStreamException or InvalidDataException)
        {
            throw new ClusterInputException(
                $"{path} is not a bundle from 'dcp cluster init': it is truncated or not a tar archive",
                e
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterInputException($"cannot read bundle {path}: {e.Message}", e);
        }
    }

    /// <exception cref="ClusterInputException">The file is not a bundle.</exception>
    internal static ClusterBundle Read(string path)
    {
        var (files, createdAt) = ReadArchive(path);
        string[] missingNames =
        [
            .. new[] { ConfFileName, KeyFileName, CibFileName, PoolerFileName, NodesFileName, DigestFileName }.Where(
                name => !files.ContainsKey(name)
            ),
        ];
        if (missingNames.Length > 0)
            throw new ClusterInputException(
                $"{path} is not a bundle from 'dcp cluster init': missing {string.Join(", ", missingNames)}"
            );
        if (files[KeyFileName].Length != Corosync.AuthKey.Length)
            throw new ClusterInputException(
                $"{path}: its authkey has {files[KeyFileName].Length} bytes instead of {Corosync.AuthKey.Length}"
            );
        ClusterBundle bundle = new(
            GetText(ConfFileName),
            files[KeyFileName],
            GetText(CibFileName),
            GetText(PoolerFileName),
            GetText(NodesFileName)
        )
        {
            CreatedAt = createdAt,
            Extras = new ConfigSet(
                files
                    .Where(file => file.Key.StartsWith(ExtrasPrefix, StringComparison.Ordinal))
                    .ToDictionary(file => file.Key[ExtrasPrefix.Length..], file => file.Value)
            ),
        };
        var extrasDigest = files.ContainsKey(ExtrasDigestName) ? GetText(ExtrasDigestName) : ConfigSet.Empty.Digest;
        return bundle.ComputeDigest() == GetText(DigestFileName) && bundle.Extras.Digest == extrasDigest
            ? bundle
            : throw new ClusterInputException(
                $"{path} is damaged or was edited: its checksum does not match. "
                    + "Copy it again, or rerun 'dcp cluster init'"
            );

        string GetText(string name) => Encoding.UTF8.GetString(files[name]);
    }

    /// <summary>The names of the parts that differ from another bundle.</summary>
    internal IReadOnlyList<string> FindDifferences(ClusterBundle other) =>
        [
            .. ListMainFiles()
                .Zip(other.ListMainFiles())
                .Where(pair => !pair.First.Content.AsSpan().SequenceEqual(pair.Second.Content))
                .Select(pair => pair.First.Name),
            .. Extras
                .HashFiles()
                .Concat(other.Extras.HashFiles())
                .GroupBy(file => file)
                .Where(identicalFiles => identicalFiles.Count() == 1)
                .Select(identicalFiles => identicalFiles.Key.Key)
                .Distinct(),
        ];

    /// <summary>
    /// A digest that detects a bundle with parts from different runs, or a damaged copy, before a host would lose
    /// contact to the others.
    /// </summary>
    private string ComputeDigest()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (name, content) in ListMainFiles())
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{name} {content.Length}\n"));
            hash.AppendData(content);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private IEnumerable<(string Name, byte[] Content)> ListExtraFiles() =>
        Extras.Files.Count == 0
            ? []
            : Extras
                .Files.Select(file => (ExtrasPrefix + file.Key, file.Value))
                .Prepend((ExtrasDigestName, Encoding.ASCII.GetBytes(Extras.Digest)));

    private IEnumerable<(string Name, byte[] Content)> ListMainFiles()
    {
        yield return (ConfFileName, Encoding.UTF8.GetBytes(CorosyncConf));
        yield return (KeyFileName, AuthKey);
        yield return (CibFileName, Encoding.UTF8.GetBytes(Cib));
        yield return (PoolerFileName, Encoding.UTF8.GetBytes(PoolerConfig));
        yield return (NodesFileName, Encoding.UTF8.GetBytes(NodesText));
    }
}
