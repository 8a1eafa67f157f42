using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Dashboard.Loopback;

namespace Gossip.Cli;

/// <summary>Serves the dashboard from this process until it is interrupted, for <c>gossip ui</c> and <c>gossip demo --ui</c>.</summary>
sealed record DashboardHost(int Port, bool OpensBrowser, bool PrintsJson)
{
    public static Option<bool> NoOpen() => new("--no-open") { Description = "Print the dashboard's link, but open no browser" };

    public async Task RunAsync(Func<NodeLink> findNode, Func<string, bool, Task<string?>>? powerNode, CancellationToken stop)
    {
        await using var server = await ListenAsync(findNode, powerNode);
        var link = Announce(server);
        Output.Note("the link logs in one browser. Press Enter for another, or Ctrl-C to stop");
        if (OpensBrowser && !Output.IsRedirected) Open(link);
        // A thread of its own, because a read from the terminal cannot be cancelled.
        new Thread(() => AnnounceOnEnter(server)) { IsBackground = true, Name = "standard input" }.Start();
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task<DashboardServer> ListenAsync(Func<NodeLink> findNode, Func<string, bool, Task<string?>>? powerNode)
    {
        try
        {
            return await DashboardServer.StartAsync(Port, findNode, powerNode);
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            throw new CliFailure($"cannot listen on 127.0.0.1:{Port}: {failed.GetBaseException().Message}. Choose another with --port");
        }
    }

    string Announce(DashboardServer server)
    {
        var link = server.NewLink();
        if (PrintsJson) Output.Json(new JsonObject { ["url"] = link }.ToJsonString());
        else Output.Line(link);
        return link;
    }

    void AnnounceOnEnter(DashboardServer server)
    {
        try
        {
            using var input = new StreamReader(Console.OpenStandardInput());
            while (input.ReadLine() is not null) Announce(server);
        }
        catch (Exception closed) when (closed is IOException or UnauthorizedAccessException)
        {
            // There is no input to read, as under nohup.
        }
    }

    static void Open(string link)
    {
        // Without a desktop, xdg-open would start a text browser in this terminal.
        if (OperatingSystem.IsLinux() && !IsSet("DISPLAY") && !IsSet("WAYLAND_DISPLAY") && !IsSet("BROWSER")) return;
        try
        {
            Process.Start(new ProcessStartInfo(link) { UseShellExecute = true })?.Dispose();
        }
        catch (Win32Exception)
        {
            Output.Note("cannot start a browser: open the link yourself");
        }

        static bool IsSet(string variable) => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(variable));
    }
}
