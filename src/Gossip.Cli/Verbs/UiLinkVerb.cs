using System.CommandLine;
using Gossip.Cli.Display;
using Gossip.Dashboard.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gossip.Cli.Verbs;

/// <summary>A login link to a host app's dashboard. It is made from the cluster key, without a request to any host.</summary>
static class UiLinkVerb
{
    public static Command Create()
    {
        var url = new Argument<string>("url") { Description = "The dashboard's URL, as you open it in the browser" };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The cluster's key file; default: ${ClusterKey.Variable}, then the installed node's key",
        };
        var appUrl = new Option<string?>("--app-url") { Description = "The URL as the app sees it, if a proxy changes the host or path" };
        var command = new Command("ui-link", """
            Print a login link to the dashboard of a host app.

            Needs the cluster key, but no running node. The link opens only the dashboard
            at this URL, for 15 minutes. The login then lasts 12 hours.

            Examples:
              gossip ui-link https://shop.example.com/gossip --key-file cluster.key
            """) { url, keyFile, appUrl };
        command.SetAction(parsed =>
        {
            var page = ReadUrl(parsed.GetValue(url)!);
            var seen = parsed.GetValue(appUrl) is { } other ? ReadUrl(other) : page;
            var key = parsed.GetValue(keyFile) is { } file ? ClusterKey.Read(file, $"--key-file {file}") : FindKey();
            var mount = LoginLinks.MountOf(HostString.FromUriComponent(seen), PathString.FromUriComponent(seen));
            var code = new LoginLinks(key.Keyring, mount, TimeProvider.System).CreateCode();
            Output.Line($"{page.GetLeftPart(UriPartial.Path).TrimEnd('/')}/#login={code}");
        });
        return command;
    }

    /// <summary>The user's local key is for <c>gossip run</c>, and would give a link that no host app accepts.</summary>
    static ClusterKey FindKey() => ClusterKey.OfEnvironment()
        ?? (ClusterKey.InstalledFile is { } installed ? ClusterKey.Read(installed, installed) : null)
        ?? throw new CliFailure($"a link needs the app's cluster key. Pass it with --key-file or ${ClusterKey.Variable}", 2);

    static Uri ReadUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? url
            : throw new CliFailure(
                "give the dashboard's URL with http:// or https:// and without a password, such as https://shop.example.com/gossip", 2);
}
