using System.Diagnostics.CodeAnalysis;
using System.Formats.Tar;
using System.Net;
using Docker.DotNet.Models;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// An image with one program of a few hundred bytes. That is checked in beside its source, so that no registry is needed for it and
/// nothing more can be in it. A changed program needs a new tag.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
sealed class BuiltInImage(Engine engine, string program, string name)
{
    public const string Pause = "localhost/gossip-pause:2", Watchdog = "localhost/gossip-watchdog:1";

    // An entry's mode in the image: everybody may read and execute it.
    const UnixFileMode Executable = UnixFileMode.UserRead | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    readonly SemaphoreSlim importing = new(1); // Each concurrent import would leave an unnamed image.
    bool isImported;

    public async Task<string> CreateContainerAsync(CreateContainerParameters recipe, Action<string> warn, CancellationToken cancel)
    {
        if (!isImported) await EnsureAsync(cancel).ConfigureAwait(false);
        try
        {
            return await engine.CreateAsync(recipe, warn, cancel).ConfigureAwait(false);
        }
        catch (EngineFault absent) when (absent.IsNotFound) // The engine's images were pruned.
        {
            await EnsureAsync(cancel).ConfigureAwait(false);
            return await engine.CreateAsync(recipe, warn, cancel).ConfigureAwait(false);
        }
    }

    async Task EnsureAsync(CancellationToken cancel)
    {
        await importing.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (await engine.FindImageAsync(name, cancel).ConfigureAwait(false) is null) await ImportAsync(cancel).ConfigureAwait(false);
            isImported = true;
        }
        finally
        {
            importing.Release();
        }
    }

    async Task ImportAsync(CancellationToken cancel)
    {
        var architecture = await engine.ArchitectureAsync(cancel).ConfigureAwait(false);
        var complaints = new Complaints();
        await engine.AskAsync(async token =>
        {
            await engine.Client.Images.CreateImageAsync(
                new ImagesCreateParameters { FromSrc = "-", Repo = name, Changes = [$"ENTRYPOINT [\"/{program}\"]"] },
                Tree(Program(program, architecture)), new AuthConfig(), complaints, token).ConfigureAwait(false);
            return true;
        }, cancel).ConfigureAwait(false);
        if (complaints.Last is { } complaint)
            throw new EngineFault(HttpStatusCode.InternalServerError, $"the {program} image: {complaint}");
    }

    MemoryStream Tree(byte[] code)
    {
        var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
            writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, program)
            {
                Mode = Executable,
                DataStream = new MemoryStream(code),
            });
        tar.Position = 0;
        return tar;
    }

    /// <summary>The program for one architecture, as Docker (<c>amd64</c>) or Podman (<c>x86_64</c>) names it.</summary>
    /// <exception cref="EngineFault">None is checked in for it.</exception>
    internal static byte[] Program(string program, string architecture)
    {
        var name = architecture switch
        {
            "amd64" or "x86_64" => $"{program}-amd64",
            "arm64" or "aarch64" => $"{program}-arm64",
            _ => throw new EngineFault(HttpStatusCode.NotImplemented,
                $"no {program} program for the engine's architecture '{architecture}': only amd64 and arm64 are supported"),
        };
        using var resource = typeof(BuiltInImage).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is not embedded");
        var code = new byte[resource.Length];
        resource.ReadExactly(code);
        return code;
    }
}
