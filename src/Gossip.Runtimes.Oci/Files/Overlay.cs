using System.Globalization;
using System.Runtime.InteropServices;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Files;

/// <summary>Stacks the layers of an image under a writable one.</summary>
static partial class Overlay
{
    /// <summary>The kernel's limit.</summary>
    public const int MaxLayers = 500;

    const string Upper = "upper";
    const int OwnWorkingDirectory = 0x200; // CLONE_FS
    const int Readable = 0b111_101_101; // 755

    /// <param name="layers">Directories, lowest first.</param>
    /// <param name="scratch">A directory for the writable layer, which has nothing else in it: see <see cref="KeepOnlyLayer"/>.</param>
    /// <param name="isKept">The layer is used again, so it must honour <c>fsync</c>.</param>
    /// <exception cref="IOException">It cannot be mounted.</exception>
    public static void Mount(string target, IEnumerable<string> layers, string scratch, bool isKept = false)
    {
        var (upper, work, empty) = ($"{scratch}/{Upper}", $"{scratch}/work", $"{scratch}/empty");
        // The kernel rejects a layer that occurs twice, and the higher one hides the lower. It also needs at least one.
        string[] lower = [.. layers.Reverse().Distinct(StringComparer.Ordinal).DefaultIfEmpty(empty)];
        if (lower.Length > MaxLayers)
            throw new IOException($"the image has {lower.Length} layers, and overlayfs takes {MaxLayers}: build it with fewer");
        OwnerOnly.CreateFolder(target);
        OwnerOnly.CreateFolder(work);
        if (lower[0] == empty) OwnerOnly.CreateFolder(empty);
        if (!Directory.Exists(upper)) VolumeCalls.MakeFolder(upper, Readable); // the mode of /

        List<OpenFile> open = [];
        try
        {
            foreach (var directory in (string[])[upper, work, .. lower]) open.Add(OpenFile.At(directory));
            var names = open.ConvertAll(directory => directory.Descriptor.ToString(CultureInfo.InvariantCulture));
            var options = $"index=off,upperdir={names[0]},workdir={names[1]},lowerdir={string.Join(':', names[2..])}";
            MountAmongDescriptors(target, options, isKept);
        }
        finally
        {
            open.ForEach(directory => directory.Dispose());
        }
    }

    /// <summary>Deletes all that an earlier mount has left in the directory, except for the writable layer.</summary>
    public static void KeepOnlyLayer(string scratch)
    {
        if (!Directory.Exists(scratch)) return;
        foreach (var file in Directory.GetFiles(scratch)) File.Delete(file);
        foreach (var directory in Directory.GetDirectories(scratch).Where(path => Path.GetFileName(path) != Upper))
            Directories.Delete(directory);
    }

    /// <summary>
    /// Mount options must fit one page, which the paths of 64 layers do not. So layers are named by their descriptors, from a thread whose
    /// working directory is <c>/proc/self/fd</c>.
    /// </summary>
    static void MountAmongDescriptors(string target, string options, bool isKept)
    {
        IOException? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                if (unshare(OwnWorkingDirectory) != 0) throw new IOException($"unshare: {Marshal.GetLastPInvokeErrorMessage()}");
                Directory.SetCurrentDirectory("/proc/self/fd");
                if (isKept) VolumeCalls.MountOverlay(target, options);
                else MountUnsynced(target, options);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                failure = new IOException(error.Message, error);
            }
        });
        thread.Start();
        thread.Join();
        if (failure is not null) throw failure;
    }

    /// <summary>The layer is never used again, and without <c>volatile</c> each container's end would sync the whole disk.</summary>
    static void MountUnsynced(string target, string options)
    {
        try
        {
            VolumeCalls.MountOverlay(target, $"volatile,{options}");
        }
        catch (IOException)
        {
            VolumeCalls.MountOverlay(target, options); // before Linux 5.10
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unshare(int flags);
}
