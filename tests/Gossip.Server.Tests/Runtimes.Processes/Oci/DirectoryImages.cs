using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Processes.Tests.Oci;

/// <summary>Images whose layers are directories that the test fills.</summary>
sealed class DirectoryImages(string directory) : IImageSource
{
    public const string Busybox = "gossip.internal/busybox:1";

    public static readonly ImageSettings NoSettings = new("", [], [], [], "", "", []);

    static readonly Lazy<string[]> Applets = new(() =>
    {
        using var list = Process.Start(new ProcessStartInfo("/usr/bin/busybox", "--list") { RedirectStandardOutput = true })!;
        return [.. list.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(name => name != "busybox")];
    });

    readonly ConcurrentDictionary<string, UnpackedImage> images = new(StringComparer.Ordinal);
    int layers;

    /// <summary>The pods whose images may not be removed.</summary>
    public ConcurrentDictionary<PodRun, bool> Users { get; } = new();

    /// <summary>A layer with a static busybox, its applets and <c>/tmp</c>.</summary>
    public string Base => field ??= Layer(root =>
    {
        Directory.CreateDirectory($"{root}/bin");
        File.Copy("/usr/bin/busybox", $"{root}/bin/busybox");
        foreach (var applet in Applets.Value) File.CreateSymbolicLink($"{root}/bin/{applet}", "busybox");
        Volumes.VolumeCalls.MakeFolder($"{root}/tmp", 0b1_111_111_111);
    });

    public string Layer(Action<string> fill)
    {
        var name = $"{Interlocked.Increment(ref layers):x16}";
        fill(Directory.CreateDirectory($"{directory}/{name}").FullName);
        return name;
    }

    public string Layer(params (string Path, string Content)[] files) => Layer(root =>
    {
        foreach (var (path, content) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(root + path)!);
            File.WriteAllText(root + path, content);
        }
    });

    /// <returns>The image's name.</returns>
    public string Add(ImageSettings settings, params ImmutableArray<string> stack)
    {
        var name = $"gossip.internal/test:{images.Count}";
        images[name] = new UnpackedImage($"gossip.internal/test@sha256:{new string('a', 64)}", directory, stack, settings);
        return name;
    }

    public Task<UnpackedImage> UnpackAsync(ImageRequest request, CancellationToken cancel)
    {
        var name = request.Container.Image;
        if (name == Busybox && !images.ContainsKey(name)) images[name] = images[Add(NoSettings, Base)];
        if (!images.TryGetValue(name, out var image)) throw new ImageUnavailable(ImageUnavailable.PullFailed, $"{name} was not found");
        request.Progress("Pulled", name);
        Users[request.Launch.Pod] = true;
        return Task.FromResult(image);
    }

    public void Release(PodRun pod) => Users.TryRemove(pod, out _);

    public void ReleaseAllBut(IEnumerable<PodRun> pods)
    {
        foreach (var pod in Users.Keys.Except(pods)) Release(pod);
    }

    public ImmutableArray<HeldImage> List() => [.. images.Keys.Select(name => new HeldImage(name, 1))];

    // Only engines call these.
    public Task<ImageExport?> FindPushedAsync(ImageRequest request, CancellationToken cancel) => throw new NotSupportedException();
    public Task<string?> FindPinAsync(ImageRequest request, CancellationToken cancel) => throw new NotSupportedException();
    public Task<string> PinAsync(ImageRequest request, IReadOnlyList<string> digests, CancellationToken cancel) =>
        throw new NotSupportedException();
}
