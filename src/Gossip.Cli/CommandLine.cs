using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Verbs;
using Gossip.Node.Draining;

namespace Gossip.Cli;

/// <summary>All verbs, one file each in <c>Verbs/</c>, and the one place where a failure becomes words and an exit code.</summary>
static class CommandLine
{
    /// <summary>When set, a bug shows its stack.</summary>
    const string TraceVariable = "GOSSIP_TRACE";

    /// <summary>0 done; 1 tried and failed; 2 asked wrongly; 130 interrupted; 141 nobody reads. exec: the command's own.</summary>
    public static async Task<int> RunAsync(string[] args, TimeProvider? time = null)
    {
        // A schedule such as @daily is not the name of a file with arguments.
        var hasSchedule = args is ["backup", ..] && args.Contains("--schedule");
        var parsed = Root().Parse(args, hasSchedule ? new() { ResponseFileTokenReplacer = null } : null);
        if (parsed.Errors.Count > 0) return Refuse(parsed);
        try
        {
            return await parsed.InvokeAsync(new Invocation
            {
                Time = time ?? TimeProvider.System,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = parsed.CommandResult.Command.Name is "run" or "boot"
                    ? MachineShutdownWatch.MaxDuration + TimeSpan.FromSeconds(5)
                    : TimeSpan.FromSeconds(20),
            });
        }
        catch (ActionFailure failure)
        {
            Output.Note(failure.Message);
            foreach (var detail in failure.Details) Output.Detail(detail);
            return (failure as CliFailure)?.ExitCode ?? 1;
        }
        catch (OperationCanceledException)
        {
            return 130;
        }
        catch (NobodyReads)
        {
            return 141; // 128 + SIGPIPE, as other programs end then
        }
        catch (OutOfMemoryException) when (Environment.GetEnvironmentVariable(TraceVariable) is null)
        {
            Output.Note("out of memory: give the command more, or split its input");
            return 1;
        }
        catch (Exception bug) when (Environment.GetEnvironmentVariable(TraceVariable) is null)
        {
            Output.Note($"a bug in Gossip ({bug.GetType().Name}): {bug.Message}. Please report it; {TraceVariable}=1 shows the stack");
            return 1;
        }
    }

    /// <summary>Every verb with its options.</summary>
    public static RootCommand Root()
    {
        var root = new RootCommand("Gossip, a peer-to-peer scheduler")
        {
            DemoVerb.Create(), InitVerb.Create(), JoinVerb.Create(), LeaveVerb.Create(), RunVerb.Create(),
            ApplyVerb.Create(), PlanVerb.Create(), DeleteVerb.Create(), ConvertVerb.Create(), ComponentsVerb.Create(),
            RollbackVerb.Create(), ImageVerb.Create(), VolumeVerb.Create(), UiVerb.Create(), UiLinkVerb.Create(),
            PsVerb.Create(), RestartVerb.Create(), ScaleVerb.Create(), WhyVerb.Create(), LogsVerb.Create(), ExecVerb.Create(),
            AttachVerb.Create(), CpVerb.Create(), TopVerb.Create(), UnitsVerb.Create(),
            AddressVerb.Create(),
            MembersVerb.Create(), VotersVerb.Create(), NetVerb.Create(), DnsVerb.Create(), DrainVerb.Create(), UncordonVerb.Create(),
            RebalanceVerb.Create(), BackupVerb.Create(), RestoreVerb.Create(), DoctorVerb.Create(),
            KubeconfigVerb.Create(), KeygenVerb.Create(), KeyVerb.Create(),
            BootVerb.Create(), SimVerb.Create(), ChaosVerb.Create(), HelloVerb.Create(),
        };
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new RootHelp((SynchronousCommandLineAction)help.Action!);
        return root;
    }

    static int Refuse(ParseResult parsed)
    {
        foreach (var error in parsed.Errors) Output.Note(error.Message);
        var verb = string.Concat(parsed.CommandResult.Command.Parents.OfType<Command>().Prepend(parsed.CommandResult.Command)
            .Where(command => command is not RootCommand).Reverse().Select(command => $"{command.Name} "));
        Output.Note($"see 'gossip {verb}--help'");
        return 2;
    }
}
