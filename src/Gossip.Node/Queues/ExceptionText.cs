using System.Text;
using Gossip.Core.Queues;
using Gossip.Core.Wire;

namespace Gossip.Node.Queues;

/// <summary>Writes an exception for a job's history.</summary>
static class ExceptionText
{
    const int MaxCauses = 8;

    public static string Summary(Exception error) => Codec.Cut($"{error.GetType().FullName}: {error.Message}", QueueLimits.ErrorBytes);

    /// <summary>All messages come before the stack traces, unlike in <see cref="Exception.ToString"/>, so a cut keeps the cause.</summary>
    public static string Whole(Exception error)
    {
        Exception[] causes = [.. CausesOf(error).Take(MaxCauses)];
        var messageBytes = QueueLimits.ExceptionBytes / 2 / causes.Length;
        var messages = string.Join("\n ---> ", causes.Select(cause => Codec.Cut(Summary(cause).ReplaceLineEndings(" "), messageBytes)));

        var text = new StringBuilder(messages);
        var thrown = Array.FindAll(causes, cause => cause.StackTrace is not null);
        foreach (var (index, cause) in thrown.Index())
        {
            text.Append("\n\n").Append(cause.GetType().Name).Append('\n');
            var share = (QueueLimits.ExceptionBytes - text.Length) / (thrown.Length - index);
            text.Append(Shorten(cause.StackTrace!.ReplaceLineEndings("\n"), share));
        }
        return Codec.Cut(text.ToString(), QueueLimits.ExceptionBytes);
    }

    static IEnumerable<Exception> CausesOf(Exception error)
    {
        yield return error;
        IEnumerable<Exception> inner = error is AggregateException all ? all.InnerExceptions : error.InnerException is { } one ? [one] : [];
        foreach (var cause in inner.SelectMany(CausesOf)) yield return cause;
    }

    /// <summary>Leaves out the middle: the top shows where it was thrown, and the bottom has the app's own frames.</summary>
    static string Shorten(string trace, int length)
    {
        const string Gap = "\n   ...";
        if (trace.Length <= length) return trace;
        var half = Math.Max(1, (length - Gap.Length) / 2);
        var topEnd = Math.Max(0, trace.LastIndexOf('\n', half));
        var bottomStart = trace.IndexOf('\n', trace.Length - half);
        return trace[..topEnd] + Gap + (bottomStart < 0 ? "" : trace[bottomStart..]);
    }
}
