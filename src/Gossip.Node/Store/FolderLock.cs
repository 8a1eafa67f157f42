using System.Globalization;

namespace Gossip.Node.Store;

/// <summary>One node on a data folder. The lock goes with the process, however it ends.</summary>
sealed class FolderLock : IDisposable
{
    const int TakenOnLinux = 11, TakenOnMac = 35, TakenOnWindows = unchecked((int)0x80070020); // EWOULDBLOCK, ERROR_SHARING_VIOLATION

    const string FileName = "lock";
    const string OwnerSuffix = ".pid"; // beside it: a locked file cannot be read by others

    readonly FileStream held;

    FolderLock(FileStream held) => this.held = held;

    /// <exception cref="StoreFault">Another node has the folder, or it cannot be written.</exception>
    public static FolderLock Take(string folder)
    {
        var path = Path.Combine(folder, FileName);
        FileStream? file = null;
        try
        {
            OwnerOnly.CreateFolder(folder);
            file = OwnerOnly.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            OwnerOnly.Write(path + OwnerSuffix, Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            return new FolderLock(file);
        }
        catch (IOException fault) when (file is null && fault.HResult is TakenOnLinux or TakenOnMac or TakenOnWindows)
        {
            throw InUse(folder, path, fault);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            file?.Dispose();
            throw StoreFault.Writing(folder, fault);
        }
    }

    /// <summary>The error for a directory that another node has; otherwise null. It writes nothing.</summary>
    public static StoreFault? Conflict(string folder)
    {
        var path = Path.Combine(folder, FileName);
        try
        {
            if (File.Exists(path)) File.OpenHandle(path, share: FileShare.None).Dispose();
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.HResult is TakenOnLinux or TakenOnMac or TakenOnWindows ? InUse(folder, path, error) : null;
        }
    }

    public void Dispose() => held.Dispose();

    static StoreFault InUse(string folder, string path, Exception cause) =>
        new($"another node is using the data directory {folder} (pid {OwnerOf(path)}). Stop it, or choose another directory", cause);

    static string OwnerOf(string path)
    {
        try
        {
            var text = File.ReadAllText(path + OwnerSuffix);
            return text.Length is > 0 and <= 20 ? text : "unknown";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return "unknown";
        }
    }
}
