using System.Buffers;
using System.CommandLine;
using System.Text;
using System.Text.Unicode;

namespace ActorCluster.Cli;

/// <summary>Keeps command-line arguments as the user typed them.</summary>
static class ArgumentText
{
    /// <summary>Gets parser settings without response files, so that <c>@team</c> is a value and not the content of a file.</summary>
    public static ParserConfiguration Literal => new() { ResponseFileTokenReplacer = null };

    /// <summary>Returns the index of the first argument that is not valid Unicode, or -1.</summary>
    public static int IndexOfInvalid(string[] args) => Array.FindIndex(args, argument =>
        Utf8.FromUtf16(argument, new byte[Encoding.UTF8.GetMaxByteCount(argument.Length)], out _, out _, replaceInvalidSequences: false)
            != OperationStatus.Done);
}
