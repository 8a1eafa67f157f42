using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests;

/// <summary>Collects the log entries of all hosts, as "LEVEL [SCOPE] MESSAGE ERROR".</summary>
sealed class WorkLog : ILoggerProvider, ILogger
{
    readonly LoggerExternalScopeProvider scopes = new();

    public ConcurrentQueue<string> Lines { get; } = [];

    public TestClusterOptions Options => new() { ConfigureServices = (_, services) => services.AddLogging(log => log.AddProvider(this)) };

    public bool Has(params string[] parts) => Lines.Any(line => parts.All(line.Contains));

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable BeginScope<TState>(TState state) where TState : notnull => scopes.Push(state);

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> formatter)
    {
        List<KeyValuePair<string, object?>> values = [];
        scopes.ForEachScope((scope, all) => all.AddRange(scope as IEnumerable<KeyValuePair<string, object?>> ?? []), values);
        Lines.Enqueue($"{level} {string.Concat(values)} {formatter(state, error)} {error?.Message}");
    }

    public void Dispose() { }
}
