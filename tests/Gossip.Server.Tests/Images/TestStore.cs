using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Images.Layers;
using Gossip.Images.Storage;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests;

/// <summary>A blob store and a layer store in a temporary directory.</summary>
sealed class TestStore : IDisposable
{
    readonly Stack<string> mounts = [];

    /// <param name="megabytes">Puts it on a file system of that size, which needs root.</param>
    public TestStore(int? megabytes = null)
    {
        if (megabytes is not null) Mount(Root, "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs");
        Restart();
    }

    public string Scratch { get; } = Directory.CreateTempSubdirectory("gossip-images-").FullName;
    public string Root => Path.Combine(Scratch, "images");
    public ImageOptions Options { get; } = new();
    public BlobStore Blobs { get; private set; } = null!;
    public LayerStore Layers { get; private set; } = null!;

    public string[] LayerDirectories => Directory.Exists(Layers.Directory) ? Directory.GetDirectories(Layers.Directory) : [];

    public static void RequireLinux() => Assert.SkipUnless(Libc.IsSupported, "layers are unpacked only on Linux");

    public static void RequireRoot() => Assert.SkipUnless(Libc.IsSupported && Environment.IsPrivilegedProcess, "it needs root");

    public void Restart() => Layers = new LayerStore(Root, Blobs = new BlobStore(Root), Options);

    public async Task<ImmutableArray<string>> UnpackAsync(BuiltImage image, CancellationToken cancel = default)
    {
        RequireLinux();
        await image.StoreAsync(Blobs);
        return await Layers.UnpackAsync(image.Manifest.Layers, image.DiffIds, _ => Task.CompletedTask, cancel);
    }

    /// <summary>Returns the directory of the highest layer.</summary>
    public async Task<string> UnpackAsync(params TarBuilder[] layers) =>
        Path.Combine(Layers.Directory, (await UnpackAsync(BuiltImage.Of([.. layers.Select(tar => BuiltLayer.Of(tar))])))[^1]);

    /// <summary>Stacks the layers with overlayfs, and returns where.</summary>
    public string Overlay(IEnumerable<string> names)
    {
        var empty = Directory.CreateDirectory(Path.Combine(Scratch, "empty")).FullName;
        var (target, lowers) = (Path.Combine(Scratch, $"merged{mounts.Count}"), string.Join(':', names.Reverse().Append(empty)));
        Mount(target, "-t", "overlay", "-o", $"lowerdir={lowers}", "overlay");
        return target;
    }

    public void Mount(string target, params string[] arguments)
    {
        RequireRoot();
        Directory.CreateDirectory(target);
        Shell("mount \"$@\"", Layers?.Directory is { } layers && Directory.Exists(layers) ? layers : Scratch, [.. arguments, target]);
        mounts.Push(target);
    }

    /// <summary>Returns the output, with one character for each byte.</summary>
    public static string Shell(string script, string directory, params string[] arguments)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", $"exec 2>&1; {script}", "sh", .. arguments])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            StandardOutputEncoding = System.Text.Encoding.Latin1,
        })!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        return shell.ExitCode == 0 ? output : throw new InvalidOperationException($"{script}: {output}");
    }

    public void Dispose()
    {
        foreach (var mount in mounts) Shell("umount \"$1\"", "/", mount);
        if (!Libc.IsSupported) Directory.Delete(Scratch, recursive: true);
        else
            using (var above = OpenDirectory.At(Path.GetDirectoryName(Scratch)!)) above.Remove(Path.GetFileName(Scratch));
    }
}
