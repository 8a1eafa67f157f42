using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>What follows when a service exits. A container that is not restarted remains, so its workload does not replace it.</summary>
sealed class Restarts(Service service)
{
    readonly Entry policy = service.Deploy["restart_policy"];

    /// <summary>How often it is restarted at most. As in Docker, 0 means without limit.</summary>
    public int? Limit => ((int?)policy["max_attempts"].Number ?? Count) is > 0 and var limit ? limit : null;

    int? Count => service["restart"].Text?.Split(':') is ["on-failure", var count] ? Scalars.Count(count) : null;

    /// <summary>A <c>restart_policy</c> without a condition means <c>any</c>.</summary>
    string Condition => service.Restart.Text?.Split(':')[0] switch
    {
        "on-failure" => "OnFailure",
        "always" or "unless-stopped" or "any" => "Always",
        null or "" when policy.IsSet => "Always",
        _ => "Never",
    };

    bool Remains => !service.IsJob && (Condition != "Always" || Limit is not null);

    public JsonNode? OfContainer() => service.IsJob || Condition == "Always" ? null : Condition;

    public (string, string?)[] Annotations() => !Remains ? [] :
    [
        (RestartAnnotations.RemainKey, "true"), (RestartAnnotations.RerunKey, "false"),
        (RestartAnnotations.LimitKey, Limit is { } limit ? Scalars.Format(limit) : null),
    ];

    public void Check(Diagnostics diagnostics)
    {
        if (service["restart"].Text?.Split(':') is not (null or ["" or "no" or "always" or "unless-stopped" or "on-failure"])
            && Count is null)
            diagnostics.Error(service["restart"], "must be \"no\", always, unless-stopped, on-failure or on-failure:COUNT");
        else if (service.IsJob && service.Restart.Text is "always" or "unless-stopped" or "any")
            diagnostics.Warn(service.Restart, "has no effect after a success: the service runs once, as a Job");
    }
}
