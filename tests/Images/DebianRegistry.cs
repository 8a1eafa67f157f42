using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Gossip.Images.Formats;

namespace Gossip.Tests.Images;

/// <summary>Debian's docker-registry on a free port, with a directory of its own.</summary>
sealed partial class DebianRegistry : IAsyncDisposable
{
    const string Program = "/usr/bin/docker-registry";

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-registry-");
    readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(10) };
    Process process = null!;

    /// <summary>Why there can be none here; null when there can.</summary>
    public static string? Obstacle => File.Exists(Program) ? null : "'docker-registry' is not installed";

    /// <summary>As in an image's name, such as <c>127.0.0.1:40123</c>.</summary>
    public string Host { get; private set; } = "";

    /// <summary>Its output so far, with a line for each request.</summary>
    public ConcurrentQueue<string> Log { get; } = [];

    /// <summary>What <see cref="PushAsync"/> authenticates with.</summary>
    public AuthenticationHeaderValue? Authorization { set => http.DefaultRequestHeaders.Authorization = value; }

    /// <param name="settings">More top-level YAML, such as an <c>auth</c> section.</param>
    public static async Task<DebianRegistry> StartAsync(string settings = "", string address = "127.0.0.1")
    {
        var registry = new DebianRegistry();
        var config = Path.Combine(registry.directory.FullName, "config.yml");
        await File.WriteAllTextAsync(config, $$$"""
            version: 0.1
            storage: {filesystem: {rootdirectory: {{{registry.directory.FullName}}}/data}}
            http: {addr: "{{{address}}}:0", secret: test}
            {{{settings}}}
            """);
        var listening = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var process = registry.process = TestProcess.Start(
            new ProcessStartInfo(Program, ["serve", config]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.OutputDataReceived += (_, line) => registry.Log.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is null) listening.TrySetException(new IOException($"docker-registry ended: {string.Join('\n', registry.Log)}"));
            else if (Listening().Match(line.Data) is { Success: true } match) listening.TrySetResult(match.Groups[1].Value);
            else if (!listening.Task.IsCompleted) registry.Log.Enqueue(line.Data);
        };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        registry.Host = await listening.Task;
        return registry;
    }

    /// <summary>Returns the image's full name.</summary>
    public async Task<string> PushAsync(string repository, string tag, BuiltImage image)
    {
        foreach (var child in image.Children) await PushAsync(repository, $"{child.Digest}", child);
        foreach (var (digest, bytes) in image.Blobs) await PushBlobAsync(repository, digest, new ByteArrayContent(bytes));
        var manifest = new ReadOnlyMemoryContent(image.Manifest.Bytes);
        manifest.Headers.ContentType = new MediaTypeHeaderValue(image.Manifest.Descriptor.MediaType);
        await RequireAsync(http.PutAsync($"http://{Host}/v2/{repository}/manifests/{tag}", manifest));
        return $"{Host}/{repository}:{tag}";
    }

    public async Task PushBlobAsync(string repository, Digest digest, HttpContent content)
    {
        var upload = await RequireAsync(http.PostAsync($"http://{Host}/v2/{repository}/blobs/uploads/", null));
        await RequireAsync(http.PutAsync($"{upload}&digest={digest}", content));
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        http.Dispose();
        directory.Delete(recursive: true);
    }

    static async Task<Uri?> RequireAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        if (response.IsSuccessStatusCode) return response.Headers.Location;
        throw new IOException($"docker-registry: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
    }

    [GeneratedRegex("listening on ([^\", ]+)")] private static partial Regex Listening();
}
