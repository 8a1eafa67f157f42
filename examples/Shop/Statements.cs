using Gossip;

namespace Shop;

/// <summary>Stands for an outside mail service, which limits its rate and is sometimes down.</summary>
public class MailService
{
    public virtual Task SendAsync(string account, string subject, CancellationToken cancel) =>
        Console.Out.WriteLineAsync($"To {account}: {subject}");
}

/// <summary>Runs at each tick of an account's own schedule.</summary>
sealed class Statements(MailService mail) : IQueueHandler<string>
{
    public static readonly QueueName<string> Queue = new("statements");

    public Task HandleAsync(string account, QueueContext context, CancellationToken stop) =>
        mail.SendAsync(account, "Your statement is ready", stop);
}
