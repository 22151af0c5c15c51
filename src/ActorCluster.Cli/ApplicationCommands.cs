using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Cli;

/// <summary><c>actorctl applications</c> manages the applications that run on application nodes.</summary>
sealed class ApplicationCommands
{
    readonly ActorCtl _ctl;
    readonly Argument<string> _name = new("name") { Description = "name of the application, as actorctl status shows it" };

    public ApplicationCommands(ActorCtl ctl)
    {
        _ctl = ctl;
        Root = new Command("applications", "manages the applications of application nodes, which actorctl status lists")
        {
            ctl.Command("remove", "removes an application without nodes, so that its calls fail immediately; its grains stay", RemoveAsync, _name),
        };
    }

    public Command Root { get; }

    async Task<int> RemoveAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_name);
        await client.Admin.RemoveApplicationAsync(name, ct);
        return _ctl.Say(parsed, $"{Printable.Of(name)} was removed. Its grains stay stored.");
    }
}
