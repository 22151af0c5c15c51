using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace ActorCluster.Observers;

/// <summary>Identifies an observer. It is enough to notify the observer, but not to read its notifications.</summary>
/// <param name="Process">The hash of the secret with which the observer's process polls.</param>
/// <param name="Number">A random number, so that one reference does not reveal the other observers of the process.</param>
readonly record struct ObserverId(UInt128 Process, ulong Number)
{
    public static UInt128 ProcessOf(ReadOnlySpan<byte> secret) => BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(secret));

    /// <summary>Returns null if the text is not a valid ID.</summary>
    public static ObserverId? Parse(string text) => text.Length == 49 && text[32] == '.'
        && UInt128.TryParse(text.AsSpan(0, 32), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var process)
        && ulong.TryParse(text.AsSpan(33), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? new ObserverId(process, number)
            : null;

    /// <exception cref="NotSupportedException">The object is not a reference.</exception>
    public static ObserverId Of(object observer) => observer switch
    {
        null => throw new ArgumentNullException(nameof(observer)),
        ObserverReference reference => reference.Id,
        _ => throw new NotSupportedException(
            $"{observer.GetType().Name} is not an observer reference. Pass the result of CreateObjectReference, or use a grain interface."),
    };

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Process:x32}.{Number:x16}");
}
