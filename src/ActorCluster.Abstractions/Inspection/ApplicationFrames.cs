using System.Diagnostics;

namespace ActorCluster.Serialization;

/// <summary>Finds the application's own code in the stack traces of exceptions.</summary>
static class ApplicationFrames
{
    /// <summary>Returns the source position of the first frame that has symbols and is not of ActorCluster, or null.</summary>
    public static (string File, int Line)? FirstIn(IEnumerable<Exception> errors) =>
        errors.SelectMany(error => new StackTrace(error, fNeedFileInfo: true).GetFrames()).FirstOrDefault(IsOfApplication) is { } frame
            ? (Path.GetFileName(frame.GetFileName()!), frame.GetFileLineNumber())
            : null;

    static bool IsOfApplication(StackFrame frame) =>
        frame.GetFileName() is not null && frame.GetMethod()?.DeclaringType?.Namespace?.Split('.')[0] != nameof(ActorCluster);
}
