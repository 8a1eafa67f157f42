using System.Globalization;
using Gossip.Core.Ports;

namespace Gossip.Node.Store;

/// <summary>One node on a data folder. The lock goes with the process, however it ends.</summary>
sealed class FolderLock : IDisposable
{
    const int TakenOnLinux = 11, TakenOnMac = 35, TakenOnWindows = unchecked((int)0x80070020); // EWOULDBLOCK, ERROR_SHARING_VIOLATION

    const string FileName = "lock";
    const string OwnerSuffix = ".pid"; // beside it: a locked file cannot be read by others

    readonly FileStream held;
    bool isRecorded;

    FolderLock(FileStream held) => this.held = held;

    public string FilePath => held.Name;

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
        catch (IOException fault) when (file is null && IsTaken(fault))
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
            return IsTaken(error) ? InUse(folder, path, error) : null;
        }
    }

    /// <summary>Whether opening a file failed because another process has it.</summary>
    public static bool IsTaken(Exception error) => error.HResult is TakenOnLinux or TakenOnMac or TakenOnWindows;

    /// <summary>Null if the lock proves nothing here. The leases of a crashed process then have to expire.</summary>
    public ProcessHistory? RecordProcess()
    {
        // Some file systems ignore locks, and .NET has a switch that turns them off.
        if (!OperatingSystem.IsLinux() || Conflict(Path.GetDirectoryName(held.Name)!) is null) return null;
        try
        {
            isRecorded = true;
            return ProcessRecord.Append(held.SafeFileHandle, File.ReadAllText("/proc/sys/kernel/random/boot_id"));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>This process goes on, perhaps with code that ignores its stop token. So it must not pass for crashed.</summary>
    public void Dispose()
    {
        try
        {
            if (isRecorded) RandomAccess.SetLength(held.SafeFileHandle, 0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The disk has failed. The next process trusts the record only if it can truncate the file itself.
        }
        isRecorded = false;
        held.Dispose();
    }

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
