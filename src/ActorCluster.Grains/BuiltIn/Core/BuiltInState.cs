using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>Recognizes state that a built-in kind stored before an application replaced that kind with its own class.</summary>
static class BuiltInState
{
    /// <summary>
    /// Returns whether a state was written by the built-in kind and the class stores JSON. Protobuf bytes do not name their type, so a class with
    /// protobuf state reads the fields that match and preserves the others.
    /// </summary>
    public static bool IsForeign(string kind, ByteString state, Type @class)
    {
        MessageParser? parser = kind switch
        {
            CounterGrain.KindName => CounterState.Parser.WithDiscardUnknownFields(true),
            TopicGrain.KindName => TopicState.Parser.WithDiscardUnknownFields(true),
            _ => null,
        };
        if (parser is null || state.IsEmpty || state[0] is (byte)'{' or (byte)'[' or (byte)'"' || !StoresJson(@class)) return false;
        try
        {
            return parser.ParseFrom(state).CalculateSize() == state.Length;
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    static bool StoresJson(Type? type) =>
        type is not null && ((type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Grain<>)) || StoresJson(type.BaseType));
}
