using System.Collections.Concurrent;

namespace Gossip.Images.Registries;

/// <summary>Tries a request on each mirror and then on the registry, and repeats that while an error may pass.</summary>
/// <param name="sources">The registry is the last.</param>
sealed class SourceOrder(RegistrySession[] sources, RegistryPauses pauses, TimeProvider time)
{
    public const int MaxAttempts = 5;

    static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(500);

    /// <summary>A mirror that is down costs one timeout for an image, not one for each blob.</summary>
    readonly ConcurrentDictionary<RegistrySession, RegistryException> unreachable = [];

    /// <param name="progress">How far the work has ever come. An attempt that brings it further is not counted.</param>
    public async Task<T> TryAsync<T>(Func<RegistrySession, Task<T>> request, Func<long> progress, CancellationToken cancel)
    {
        var errors = new Dictionary<RegistrySession, RegistryException>(unreachable);
        var left = sources.Where(source => !errors.ContainsKey(source)).ToList();
        for (var failures = 0; ;)
        {
            var before = progress();
            foreach (var source in left)
                try
                {
                    pauses.ThrowIfPaused(source.Key);
                    return await request(source).ConfigureAwait(false);
                }
                catch (RegistryException error)
                {
                    errors[source] = error;
                    pauses.Note(source.Key, error);
                    if (error.IsUnreachable && !source.WasReached && source.MirrorOf is not null) unreachable[source] = error;
                }
            left.RemoveAll(source => !MayPass(source, errors[source]));
            failures = progress() > before ? 0 : failures + 1;
            if (left.Count == 0 || failures == MaxAttempts) throw Combine(errors);
            var backOff = failures == 0 ? TimeSpan.Zero : FirstWait * (1 << (failures - 1)) * (0.75 + Random.Shared.NextDouble() / 2);
            await Task.Delay(left.Select(source => errors[source].RetryAfter ?? default).Append(backOff).Max(), time, cancel)
                .ConfigureAwait(false);
        }
    }

    static bool MayPass(RegistrySession source, RegistryException error) =>
        (error.IsTransient || (error.IsUnreachable && source.WasReached)) && !(error.RetryAfter > RegistryPauses.MaxWait);

    RegistryException Combine(Dictionary<RegistrySession, RegistryException> errors)
    {
        var own = errors[sources[^1]];
        if (sources.Length == 1) return own;
        var messages = sources[..^1].Select(mirror => $"Mirror: {errors[mirror].Message}").Prepend(own.Message);
        return new RegistryException(string.Join(". ", messages)) { Status = own.Status };
    }
}
