using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// Reads the configuration again when one of its files has changed (file_check_period). Useful for mounted files, as in
/// Kubernetes, where no one sends RELOAD.
/// </summary>
internal sealed class ConfigFileWatcher(Pooler pooler)
{
    private string? _loadedFileState;
    private string? _lastFileState;
    private long _checkedAt;
    private Task _checkTask = Task.CompletedTask;

    /// <summary>Notes the state of the files at the start, so that no later change counts as already loaded.</summary>
    internal void Initialize()
    {
        if (pooler.Host.Settings.FileCheckPeriod != TimeSpan.Zero)
            Check();
    }

    /// <summary>Checks the files if it is time. On the first reactor, called regularly.</summary>
    internal void OnHeartbeat(Reactor reactor)
    {
        var period = pooler.Host.Settings.FileCheckPeriod;
        if (period == TimeSpan.Zero || !_checkTask.IsCompleted || reactor.Elapsed(_checkedAt, reactor.Now) < period)
            return;
        _checkedAt = reactor.Now;
        _checkTask = Task.Run(Check);
    }

    /// <summary>
    /// Checks the files. A change is applied when nothing has changed since the previous check, because the files are
    /// then complete.
    /// </summary>
    private void Check()
    {
        var previousState = _lastFileState;
        _lastFileState = string.Join('\n', ConfigFiles.All(pooler.Host.Registry.Config).Select(DescribeFileState));
        _loadedFileState ??= _lastFileState;
        if (_lastFileState == _loadedFileState || _lastFileState != previousState)
            return;
        _loadedFileState = _lastFileState;
        pooler.Log.Note("configuration files have changed, re-reading config");
        pooler.Reload();
    }

    /// <summary>
    /// Describes the state of the file that a link leads to, because the link itself may stay the same.
    /// </summary>
    private static string DescribeFileState(string path)
    {
        try
        {
            FileInfo file = new(NativeFile.FindRealPath(path) ?? path);
            return $"{path} {file.LastWriteTimeUtc.Ticks} {(file.Exists ? file.Length : 0)}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"{path} -";
        }
    }
}
