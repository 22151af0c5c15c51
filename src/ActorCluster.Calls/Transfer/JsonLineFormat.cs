namespace ActorCluster.Calls.Transfer;

/// <summary>Describes the objects of a file for <see cref="JsonValueReader"/>.</summary>
/// <param name="Example">An object that an error message shows.</param>
/// <param name="MaxBytes">The maximum size of an object, which is a power of two.</param>
/// <param name="SizeAdvice">What an error message says about a larger object.</param>
sealed record JsonLineFormat(string Example, int MaxBytes, string SizeAdvice)
{
    public static JsonLineFormat Grains { get; } =
        new("""{"identity":"alice","state":{}}""", TransferLimits.LineBytes, "divide its collections into parts");
}
