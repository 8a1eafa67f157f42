using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace Gossip.AspNetCore;

/// <summary>Prepares a request for a routed endpoint during routing, so that authorization already sees the real key.</summary>
sealed partial class InstanceMatcherPolicy : MatcherPolicy, IEndpointSelectorPolicy
{
    public override int Order => int.MaxValue;

    public bool AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        endpoints.Any(endpoint => endpoint.Metadata.GetMetadata<InstanceRouteOptions>() is not null);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        var validCount = 0;
        for (var i = 0; i < candidates.Count; i++)
        {
            if (!candidates.IsValidCandidate(i)) continue;
            validCount++;
            if (candidates[i].Endpoint is not RouteEndpoint endpoint
                || endpoint.Metadata.GetMetadata<InstanceRouteOptions>() is not { RouteKey: var name }) continue;
            // The first valid candidate is the one that routing selects.
            if (validCount == 1) httpContext.Features.Get<OriginalRequest>()?.Body?.OnRouted();
            if (candidates[i].Values is not { } values || values[name] is not string key || !Slash().IsMatch(key)) continue;

            var slashesFromKeyOn = endpoint.RoutePattern.Parameters
                .SkipWhile(parameter => !parameter.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                .Sum(parameter => Slash().Count(values[parameter.Name] as string ?? ""));
            values[name] = DecodeSlashes(key, slashesFromKeyOn, httpContext.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "");
        }
        return Task.CompletedTask;
    }

    /// <summary>The server decodes everything but %2F, so only the raw target tells an escaped "/" from an escaped "%2F".</summary>
    static string DecodeSlashes(string key, int slashesFromKeyOn, string rawTarget)
    {
        var sources = new Queue<Match>(SourceOfSlash().Matches(rawTarget.Split('?')[0]).TakeLast(slashesFromKeyOn));
        return Slash().Replace(key, found => sources.TryDequeue(out var source) && source.Length > found.Length ? found.Value : "/");
    }

    [GeneratedRegex("%2[Ff]")]
    private static partial Regex Slash();

    [GeneratedRegex("%(25)?(2|%32)([Ff]|%[46]6)")]
    private static partial Regex SourceOfSlash();
}
