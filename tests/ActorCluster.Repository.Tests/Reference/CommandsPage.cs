using System.CommandLine;
using System.CommandLine.Help;
using ActorCluster.Cli;
using ActorCluster.Testing.Pages;
using Spectre.Console;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the page of actorctl's commands and their options.</summary>
static class CommandsPage
{
    public static RootCommand Root { get; } = new ActorCtl(TextWriter.Null, TextWriter.Null, AnsiConsole.Create(new AnsiConsoleSettings
    {
        Out = new AnsiConsoleOutput(TextWriter.Null),
    }), _ => null).Root;

    public static string Write() =>
        "`actorctl COMMAND --help` describes each command in detail. To get started, see [actorctl](../guides/actorctl.md).\n\n"
        + Markdown.Table(["command", "description", "options"], Root.Subcommands.SelectMany(command => Rows("actorctl", command)))
        + "\nEvery command accepts these options:\n\n"
        + Markdown.Table(["option", "meaning"], Root.Options.Where(option => option is not HelpOption and not VersionOption).Select(
            option => new[] { Name(option), option.Description ?? "" }));

    static IEnumerable<string[]> Rows(string above, Command command)
    {
        if (command.Hidden) return [];
        var name = $"{above} {command.Name}";
        var below = command.Subcommands.SelectMany(c => Rows(name, c));
        if (command.Action is null) return below;
        return below.Prepend([
            Markdown.Code(string.Join(' ', command.Arguments.Select(Placeholder).Prepend(name))),
            command.Description ?? "",
            string.Join(", ", command.Options.Select(Name)),
        ]);
    }

    static string Placeholder(Argument argument)
    {
        var name = argument.Name.ToUpperInvariant() + (argument.Arity.MaximumNumberOfValues > 1 ? "…" : "");
        return argument.Arity.MinimumNumberOfValues == 0 || argument.HasDefaultValue ? $"[{name}]" : name;
    }

    static string Name(Option option) => Markdown.Code(option.HelpName is { } value ? $"{option.Name} {value}" : option.Name);
}
