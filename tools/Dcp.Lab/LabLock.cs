namespace Dcp.Lab;

/// <summary>
/// An interprocess lock, held by opening a file exclusively. The kernel releases it when its holder dies.
/// </summary>
internal static class LabLock
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    internal static async Task<FileStream> AcquireAsync(string path)
    {
        for (var startedAt = TimeProvider.System.GetTimestamp(); ; await Task.Delay(s_pollInterval))
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (TimeProvider.System.GetElapsedTime(startedAt) < s_timeout)
            {
                // Another process has the lock.
            }
        }
    }
}
