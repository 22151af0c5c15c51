using Microsoft.Extensions.Logging;

namespace Proto;

/// <summary>Extension methods that adapt Proto.Actor to ActorCluster through its existing settings.</summary>
public static class ActorSystemConfigAdditions
{
    /// <summary>
    /// Configures a system that does not use Proto.Cluster's membership. It disables Proto.Actor's own blocking, which spreads to other systems and
    /// shuts down the blocked ones, and the warnings about actors that take more than 100 ms to start or process a message. A request to another
    /// system fails with an <see cref="UnknownOutcomeException"/> as soon as the connection is lost.
    /// </summary>
    public static ActorSystemConfig ForActorCluster(this ActorSystemConfig config)
    {
        Remote.ProtoInternals.Verify();
        var (props, root) = (config.ConfigureProps, config.ConfigureRootContext);

        // Proto.Actor keeps its shared futures in thread-local storage, which would keep a stopped system in memory forever.
        return (config with { SharedFutures = false })
            .WithBlockedMemberDuration(TimeSpan.Zero)
            .WithConfigureRootContext(context => new PromptRootContext(root(context)))
            .WithConfigureProps(given => BufferEarlyMessages(props(given).WithStartDeadline(TimeSpan.Zero)))
            .WithConfigureSystemProps(static (_, given) =>
                BufferEarlyMessages(given.WithStartDeadline(TimeSpan.Zero).WithGuardianSupervisorStrategy(Supervision.AlwaysRestartStrategy)));
    }

    /// <summary>
    /// Disables Proto.Actor's blocking in a system that was created without <see cref="ForActorCluster"/>. Otherwise, all systems would reject a
    /// member for an hour after it was briefly considered unreachable. This works because Proto.Actor reads the setting on each use.
    /// </summary>
    public static void EndBlocks(this ActorSystem system) =>
        // The property has only an init accessor.
        typeof(ActorSystemConfig).GetProperty(nameof(ActorSystemConfig.BlockedMemberDuration))!.SetValue(system.Config, TimeSpan.Zero);

    /// <summary>Also sends Proto.Actor's log to the given factory, for every actor system in this process (see <see cref="EngineLog"/>).</summary>
    public static ActorSystemConfig WithLoggerFactory(this ActorSystemConfig config, ILoggerFactory loggers)
    {
        EngineLog.To(loggers);
        return config;
    }

    static Props BufferEarlyMessages(Props props)
    {
        var mailbox = props.MailboxProducer;
        return props.WithMailbox(() => new EarlyMessages(mailbox()));
    }
}
