namespace ActorCluster;

/// <summary>The result of an export.</summary>
/// <param name="Grains">The number of grains that were exported.</param>
/// <param name="Undelivered">The number of pending sends and dead letters from grains of the kind. An export does not contain them.</param>
public sealed record GrainExportResult(long Grains, long Undelivered);

/// <summary>The result of an import or of a dry run.</summary>
/// <param name="Created">The number of grains that did not exist.</param>
/// <param name="Replaced">The number of existing grains that were replaced.</param>
/// <param name="Skipped">The number of existing grains that were left unchanged.</param>
/// <param name="Warnings">Up to 20 distinct warnings, each with the first line that caused it.</param>
public sealed record GrainImportResult(long Created, long Replaced, long Skipped, IReadOnlyList<GrainImportMessage> Warnings);

/// <summary>A problem with a line of an import, or a warning about it.</summary>
/// <param name="Line">The number of the line, counted from 1.</param>
/// <param name="Identity">The identity of the grain, or null if the line could not be read.</param>
/// <param name="Text">The description.</param>
public sealed record GrainImportMessage(long Line, string? Identity, string Text)
{
    /// <summary>Returns the message with its line and its identity.</summary>
    public override string ToString() => Identity is null ? $"line {Line}: {Text}" : $"line {Line}, grain '{Identity}': {Text}";
}

/// <summary>The progress of an import.</summary>
/// <param name="IsWriting">False while the input is being checked, and true while grains are being written.</param>
/// <param name="Grains">The number of grains that this pass has finished.</param>
/// <param name="Total">The number of grains in the input, or null if it is not known yet.</param>
/// <param name="ResumeLine">This pass has finished all grains before this line.</param>
public readonly record struct GrainImportProgress(bool IsWriting, long Grains, long? Total, long ResumeLine);

/// <summary>The exception that is thrown when lines of an import are invalid or name grains that already exist.</summary>
public sealed class GrainImportException : FormatException
{
    internal GrainImportException(IReadOnlyList<GrainImportMessage> problems, long written)
        : base($"{problems[0].ToString().TrimEnd('.')}. {(written == 0 ? "Nothing was imported." : $"{written} grain(s) were imported.")}") =>
        (Problems, Written) = (problems, written);

    /// <summary>Gets up to 20 problems, in the order of their lines.</summary>
    public IReadOnlyList<GrainImportMessage> Problems { get; }

    /// <summary>Gets the number of grains that were written before the import stopped. Each of them is complete.</summary>
    public long Written { get; }
}
