using System.ComponentModel;
using System.Diagnostics;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;
using Gossip.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>The user's <c>docker</c> or <c>podman</c> command, with their contexts, logins and build cache. No shell is involved.</summary>
sealed class LocalEngine(string program)
{
    public const string Variable = "GOSSIP_BUILDER";

    static readonly TimeSpan Timeout = TimeSpan.FromHours(24);

    static string[] Programs => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } named ? [named] : ["docker", "podman"];

    /// <summary>The first one that works.</summary>
    public static Task<LocalEngine> FindBuilderAsync() => FindAsync(
        ["version"], $"building an image needs Docker or Podman on this machine. Start one, or name its command in {Variable}");

    /// <summary>The first one that has the image.</summary>
    public static Task<LocalEngine> FindHolderAsync(string image) => FindAsync(
        ["image", "inspect", "--format={{.Id}}", "--", image], $"'{image}' is not a file, and no local engine has such an image");

    /// <summary>The builder's output goes to standard error.</summary>
    public async Task BuildAsync(ImageBuild build, string tag, CancellationToken cancel)
    {
        var inline = build.InlineDockerfile is null ? null : Path.GetTempFileName();
        try
        {
            if (inline is not null) await File.WriteAllTextAsync(inline, build.InlineDockerfile, cancel);
            string[] file = inline is null ? [] : [$"--file={inline}"];
            var start = new ProcessStartInfo(program, ["build", $"--tag={tag}", .. file, .. build.Options, "--", build.Context]);
            // BuildKit's provenance has the time in it, which would give an unchanged build a new digest.
            start.Environment["BUILDX_NO_DEFAULT_ATTESTATIONS"] = "1";
            foreach (var (name, value) in build.Environment) start.Environment[name] = value;
            var exitCode = await RunAsync(start, RelayAsync, RelayAsync, cancel);
            if (exitCode != 0)
                throw new CliFailure($"'{program} build' failed for {build.Name} with exit code {exitCode}: nothing was applied");
        }
        finally
        {
            if (inline is not null) File.Delete(inline);
        }

        static Task RelayAsync(Stream lines) => ProgramRunner.ReadLinesAsync(lines, Output.Detail);
    }

    /// <param name="image">With its tag. Without one, Docker saves every tag of the repository.</param>
    public Task<ImageArchive> SaveAsync(string image, CancellationToken cancel) => ImageArchive.OpenAsync($"'{program} save'", async () =>
    {
        ArchiveFiles? files = null;
        var errors = "";
        try
        {
            await RunAsync(
                new ProcessStartInfo(program, ["save", "--", image]),
                async archive => files = await ArchiveFiles.ReadAsync(archive, cancel),
                async stream => errors = await ProgramRunner.ReadMessageAsync(stream), cancel, readsData: true);
        }
        catch (InvalidDataException)
        {
            // Reported below, with the engine's errors.
        }
        catch
        {
            files?.Dispose();
            throw;
        }
        var details = errors.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return files ?? throw new CliFailure($"'{program} save {image}' wrote no complete archive", 1, details);
    }, cancel);

    static async Task<LocalEngine> FindAsync(string[] probe, string failure)
    {
        List<string> reasons = [];
        foreach (var program in Programs)
            try
            {
                await SystemCommand.RunAsync([program, .. probe]);
                return new LocalEngine(program);
            }
            catch (CliFailure failed)
            {
                reasons.Add($"{program}: {(failed.Details is [var first, ..] ? first : "not installed, or not working")}");
            }
        throw new CliFailure(failure, 1, reasons);
    }

    static async Task<int> RunAsync(
        ProcessStartInfo start, Func<Stream, Task> read, Func<Stream, Task> readErrors, CancellationToken cancel, bool readsData = false)
    {
        try
        {
            return await ProgramRunner.StreamAsync(start, Timeout, write: null, read, readErrors, cancel, readsData);
        }
        catch (Exception failed) when (failed is Win32Exception or ProgramTimeoutException)
        {
            throw new CliFailure($"cannot run {start.FileName}: {failed.Message}");
        }
    }
}
