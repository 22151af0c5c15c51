using System.Text;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>
/// Describes the caller's version of a method, so that a host with another version can bind the arguments exactly. The text is <c>v</c> (the
/// caller expects a value) or <c>n</c> (it does not), then the parameter names separated by commas, with <c>?</c> after each argument that has its
/// default value: <c>vsku,count,note?</c>.
/// </summary>
/// <remarks>
/// The arguments are no bytes for no parameters, a bare JSON value for one, and a JSON object for several. The sends and reminders that release
/// 0.2.0 has stored contain nothing else. Trailing whitespace changes none of these forms, so the signature follows the arguments as whitespace:
/// a marker, then two bits per character. Without parameters that is a tab and eight more bytes, which protobuf skips as an unknown fixed64 field.
/// </remarks>
sealed record CallSignature(bool ExpectsValue, string Parameters)
{
    /// <summary>Precedes arguments that must not be read without their signature. Neither JSON nor a protobuf message can start with it.</summary>
    public const byte Guard = (byte)'?';

    const int SymbolsPerByte = 4;
    const int MaxDetachedBytes = 64 * 1024;

    static ReadOnlySpan<byte> Marker => "\t\r\r\t\r"u8;

    /// <summary>The four characters that JSON treats as whitespace.</summary>
    static ReadOnlySpan<byte> Symbols => " \t\n\r"u8;

    /// <summary>The caller's parameters, in order.</summary>
    public IEnumerable<(string Name, bool IsDefault)> Arguments =>
        Parameters.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(name => (name.TrimEnd('?'), name.EndsWith('?')));

    /// <summary>Returns the arguments of a message that has exactly the given encoded signature and no guard, or null.</summary>
    public static ByteString? TrySplit(ByteString message, ByteString encoded) =>
        message.Span is var bytes && bytes.EndsWith(encoded.Span) && bytes[0] != Guard && IndexIn(bytes) == bytes.Length - encoded.Length
            ? bytes.Length == encoded.Length ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(message.Memory[..^encoded.Length])
            : null;

    public static string ParametersOf(IEnumerable<(string Name, bool IsDefault)> arguments) =>
        string.Join(',', arguments.Select(argument => argument.IsDefault ? argument.Name + "?" : argument.Name));

    /// <summary>Separates a message into its JSON and its signature. The signature is null if the caller sent none.</summary>
    public static (ByteString Arguments, CallSignature? Signature) Split(ByteString message)
    {
        var end = IndexIn(message.Span);
        if (end < 0) return (message, null);
        var encoded = message.Span[(end + Marker.Length)..];
        var text = new byte[encoded.Length / SymbolsPerByte];
        for (var i = 0; i < encoded.Length; i++) text[i / SymbolsPerByte] = (byte)((text[i / SymbolsPerByte] << 2) | Symbols.IndexOf(encoded[i]));
        var start = message[0] == Guard ? 1 : 0;
        return (UnsafeByteOperations.UnsafeWrap(message.Memory[start..end]), new(text[0] == 'v', Encoding.UTF8.GetString(text.AsSpan(1))));
    }

    /// <summary>
    /// Moves the signature of a call with an idempotency key to a field of its own. Nodes hash the message to recognize a retry, and the
    /// replies that release 0.2.0 has stored hash no signature. The base interface of an upcast moves for the same reason, because the hashes of
    /// release 0.6.0 lack it.
    /// </summary>
    public static void Detach(GrainCall call)
    {
        if (UpcastNames.Split(call.MessageType) is var (declaring, method)) (call.Upcast, call.MessageType) = (declaring, method);
        if (!call.MessageType.StartsWith('/') || IndexIn(call.Message.Span) is not (>= 0 and var end)) return;
        var message = call.Message.Memory;
        (call.Message, call.Signature) = (UnsafeByteOperations.UnsafeWrap(message[..end]), UnsafeByteOperations.UnsafeWrap(message[end..]));
    }

    /// <summary>Returns the name of a call's method as it was before <see cref="Detach"/>.</summary>
    public static string MethodOf(GrainCall call) =>
        call.Upcast.Length > 0 && call.MessageType.StartsWith('/') ? UpcastNames.Join(call.Upcast, call.MessageType) : call.MessageType;

    /// <summary>Returns the message of a call as it was before <see cref="Detach"/>.</summary>
    /// <exception cref="InvalidDataException">The signature is too large.</exception>
    public static ByteString MessageOf(GrainCall call) => call.Signature.Length switch
    {
        0 => call.Message,
        > MaxDetachedBytes => throw new InvalidDataException($"signature has {call.Signature.Length} bytes; at most {MaxDetachedBytes} are allowed"),
        _ => UnsafeByteOperations.UnsafeWrap((byte[])[.. call.Message.Span, .. call.Signature.Span]),
    };

    /// <summary>Returns the same call for a caller that discards the reply, as a send, a reminder or a timer does.</summary>
    public static ByteString WithoutReply(ByteString message) => Split(message) is (var arguments, { ExpectsValue: true } signature)
        ? (signature with { ExpectsValue = false }).AppendTo(arguments.Span, isGuarded: message[0] == Guard)
        : message;

    /// <summary>Builds the message from the arguments and this signature.</summary>
    public ByteString AppendTo(ReadOnlySpan<byte> arguments, bool isGuarded = false)
    {
        var text = Encoding.UTF8.GetBytes((ExpectsValue ? "v" : "n") + Parameters);
        var at = isGuarded ? 1 : 0;
        var message = new byte[at + arguments.Length + Marker.Length + (text.Length * SymbolsPerByte)];
        if (isGuarded) message[0] = Guard;
        arguments.CopyTo(message.AsSpan(at));
        Marker.CopyTo(message.AsSpan(at += arguments.Length));
        at += Marker.Length;
        foreach (var value in text)
        {
            for (var shift = 6; shift >= 0; shift -= 2) message[at++] = Symbols[(value >> shift) & 3];
        }

        return UnsafeByteOperations.UnsafeWrap(message);
    }

    /// <summary>Returns where the signature starts in a message, or -1 if the message has none.</summary>
    static int IndexIn(ReadOnlySpan<byte> message)
    {
        var whitespace = message.LastIndexOfAnyExcept(Symbols) + 1;
        var marker = message[whitespace..].IndexOf(Marker);
        var encoded = message.Length - whitespace - marker - Marker.Length;
        return marker >= 0 && encoded > 0 && encoded % SymbolsPerByte == 0 ? whitespace + marker : -1;
    }
}
