using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;
using Gossip.Volumes;
using Gossip.Volumes.Backups;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.Backups;

/// <summary>Completes an administrator's request with the saved settings, and passes it to a node that can use the repository.</summary>
/// <param name="node">Null while it starts.</param>
sealed class BackupApi(Func<GossipNode?> node) : IApiModule
{
    public const string Root = "/gossip/v1/backups/";

    const int MaxBodyBytes = 256 << 10;

    static readonly string[] Operations =
        ["run", "schedule", "list", "read", "nodes", "images", "restore", "filled", "inspect", "try", "stage", "some-images"];

    static readonly BackupSettings DefaultRetention =
        new([new("keep-last", "3"), new("keep-daily", "7"), new("keep-weekly", "4"), new("keep-monthly", "6")]);

    public ModuleRequest? Match(HttpRequest request) => request.Path.Value?.StartsWith(Root, StringComparison.Ordinal) == true
        ? new ModuleRequest("backups", new Permission("create", "gossip.dev", "backups", Name: request.Path.Value[Root.Length..]))
        : null;

    public ApiAnswer Translate(HttpContext context, ApiAnswer error) => error;

    public async Task HandleAsync(HttpContext context, Permissions permissions)
    {
        var operation = context.Request.Path.Value![Root.Length..];
        var refusal = !permissions.Allow(BackupGuard.Everything) ? Statuses.Forbidden("only a cluster administrator may use backups")
            : !Operations.Contains(operation) ? Statuses.NotFoundPath(context.Request.Path)
            : context.Request.Method != HttpMethods.Post ? Statuses.NotAllowed("use POST")
            // A web page cannot send this type to another site.
            : !context.Request.HasJsonContentType() ? Statuses.UnsupportedMediaType("use application/json")
            : context.Request.ContentLength is not <= MaxBodyBytes ? Statuses.TooLarge($"send a Content-Length of at most {MaxBodyBytes}")
            : null;
        if (refusal is not null) await AnswerWriter.WriteAsync(context, refusal);
        else if (node()?.Current?.Volumes is not VolumeService service)
            await AnswerWriter.WriteAsync(context, Statuses.Unavailable("the node is starting: try again"));
        else await RelayAsync(context, service, operation);
    }

    static async Task RelayAsync(HttpContext context, VolumeService service, string operation)
    {
        var (cancel, nodes) = (context.RequestAborted, service.Feature<BackupService>().Nodes);
        if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate) rate.MinDataRate = null;
        context.Response.ContentType = "application/x-ndjson";
        try
        {
            var request = await JsonNode.ParseAsync(context.Request.Body, cancellationToken: cancel) as JsonObject ?? [];
            var (given, store) = (BackupSettings.Read(request["settings"]), new BackupStore(service.Context.Cluster));
            var saved = await store.SettingsAsync(cancel);
            var isSaved = saved is not null && (given.Repository.Length == 0 || given.Repository == saved.Repository);
            var settings = isSaved ? given.Over(saved) : given;
            if (operation == "schedule" && !isSaved) settings = settings.Over(saved?.Policy() ?? DefaultRetention);
            if (operation != "schedule" || given[BackupSchedule.Key] != "off") settings.Checked();
            request["create"] = given.Repository.Length > 0 && (!isSaved || operation == "schedule");
            var chosen = request["node"].AsText() is { Length: > 0 } named
                ? named
                : await nodes.ChooseAsync(settings, prefersSelf: true, cancel);
            var result = await nodes.CallAsync(chosen, $"backup.{operation}", settings, request, cancel, WriteAsync);
            await WriteAsync(new JsonObject
            {
                [BackupCall.ResultField] = result,
                ["repository"] = settings.Repository,
                ["policy"] = settings.Policy().ToJson(),
            });
        }
        catch (Exception failed) when (failed is IOException or JsonException && !cancel.IsCancellationRequested)
        {
            await WriteAsync(new JsonObject { ["error"] = failed.Message });
        }

        async Task WriteAsync(JsonObject line) =>
            await context.Response.Body.WriteAsync(Encoding.UTF8.GetBytes(line.ToJsonString() + "\n"), cancel);
    }
}
