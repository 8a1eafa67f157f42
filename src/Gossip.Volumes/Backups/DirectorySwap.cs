using System.Runtime.InteropServices;

namespace Gossip.Volumes.Backups;

/// <summary>Puts one directory in the place of another. rename(2) cannot, unless the other is empty.</summary>
static partial class DirectorySwap
{
    const int WorkingDirectory = -100, Exchange = 2; // AT_FDCWD, RENAME_EXCHANGE

    /// <summary>The old directory ends up in the parent of the new one.</summary>
    public static void Replace(string fresh, string target)
    {
        if (!Directory.Exists(target)) Directory.Move(fresh, target);
        else if (!TryExchange(fresh, target))
        {
            // Under a name that nothing cleans up, in case the machine stops between the two steps.
            var old = $"{target}+old";
            Scratch.Delete(old);
            Directory.Move(target, old);
            Directory.Move(fresh, target);
            Directory.Move(old, $"{fresh}+old");
        }
    }

    /// <summary>False on a file system such as NFS, or with an old C library.</summary>
    static bool TryExchange(string one, string other)
    {
        try
        {
            return OperatingSystem.IsLinux() && Rename(WorkingDirectory, one, WorkingDirectory, other, Exchange) == 0;
        }
        catch (EntryPointNotFoundException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "renameat2", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Rename(int oldDirectory, string oldPath, int newDirectory, string newPath, uint flags);
}
