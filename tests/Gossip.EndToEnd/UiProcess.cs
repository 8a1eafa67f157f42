using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd;

/// <summary>A running <c>gossip ui --json</c> or <c>gossip demo --ui --json</c>, logged in as its page would be.</summary>
sealed class UiProcess(Process process) : IAsyncDisposable
{
    readonly HttpClient http = new();
    readonly Task<string> errors = process.StandardError.ReadToEndAsync();

    public Uri Link { get; private set; } = null!;

    public static async Task<UiProcess> StartAsync(ProcessStartInfo start)
    {
        var ui = new UiProcess(TestProcess.Start(start)!);
        try
        {
            await ui.LogInAsync();
            return ui;
        }
        catch
        {
            await ui.DisposeAsync();
            throw;
        }
    }

    public async Task LogInAgainAsync()
    {
        await process.StandardInput.WriteLineAsync();
        await LogInAsync();
    }

    /// <summary>An unused link, for a browser.</summary>
    public async Task<string> NewLinkAsync()
    {
        await process.StandardInput.WriteLineAsync();
        return (string)JsonNode.Parse((await process.StandardOutput.ReadLineAsync())!)!["url"]!;
    }

    /// <summary>The first frame of the stream.</summary>
    public async Task<JsonNode> SnapshotAsync()
    {
        using var lines = new StreamReader(await http.GetStreamAsync(new Uri(Link, "api/stream")));
        return JsonNode.Parse((await lines.ReadLineAsync())!)!;
    }

    public Task<HttpResponseMessage> PostAsync(string path, JsonObject? body = null) =>
        http.PostAsJsonAsync(new Uri(Link, $"api/{path}"), body ?? []);

    public async Task<int> StopAsync()
    {
        using (var kill = TestProcess.Start("kill", ["-TERM", $"{process.Id}"])) await kill.WaitForExitAsync();
        await process.WaitForExitAsync();
        return process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited) await StopAsync();
        http.Dispose();
        process.Dispose();
    }

    async Task LogInAsync()
    {
        var line = await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException(await errors);
        Link = new Uri((string)JsonNode.Parse(line)!["url"]!);
        UseToken("none");
        using var response = await PostAsync("login", new() { ["code"] = Link.Fragment["#login=".Length..] });
        UseToken((string)(await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["token"]!);
    }

    void UseToken(string token)
    {
        http.DefaultRequestHeaders.Remove("Gossip-Session");
        http.DefaultRequestHeaders.Add("Gossip-Session", token);
    }
}
