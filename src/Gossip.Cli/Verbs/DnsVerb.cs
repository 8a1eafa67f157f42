using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>What a pod finds under a name.</summary>
static class DnsVerb
{
    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "A name such as web, web.shop or _http._tcp.web, or a full name" };
        var ns = PodOptions.Namespace();
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("dns", """
            Resolve a cluster DNS name as a pod would.

            Examples:
              gossip dns web
              gossip dns web -n shop
              gossip dns _http._tcp.web.shop.svc.cluster.local
            """) { name, ns, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var path = $"gossip/v1/names/{Uri.EscapeDataString(parsed.GetValue(ns)!)}/{Uri.EscapeDataString(parsed.GetValue(name)!)}";
            var found = (await node.GetAsync(path, cancel)).As(ResponseJson.Default.NameInfo);
            if (parsed.GetValue(json)) Output.Json(found, ResponseJson.Default.NameInfo);
            else
            {
                Output.Line(found.Name);
                string[] said = [.. found.Addresses, .. found.Targets, found.Pointer, found.Alias];
                foreach (var line in said.Where(text => text.Length > 0)) Output.Line($"  {line}");
                if (said.All(text => text.Length == 0)) Output.Line("  no ready endpoints");
            }
            return 0;
        });
        return command;
    }
}
