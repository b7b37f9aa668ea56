// SPDX-License-Identifier: Apache-2.0
/** Renders a message from the server. Text in backticks becomes code, and peer IDs are replaced with peer names. */
import { usePeerNames } from '../api/peers';

export function ServerMessage({ text }: { text: string }) {
  const peerName = usePeerNames();
  return (
    <>
      {text.replace(/(\bPeer \d{6,}) at \w+:\/\/\S+/, '$1').split(/(`[^`]*`|\bpeers? \d{6,}|\b\d{10,}\b)/).map((part, index) => {
        if (index % 2 === 0) return part;
        if (part.startsWith('`')) return <code key={index}>{part.slice(1, -1)}</code>;
        const [, prefix = '', id = ''] = /^(\D*)(\d+)$/.exec(part) ?? [];
        return <span key={index} title={`Peer ${id}`}>{prefix}{peerName(id)}</span>;
      })}
    </>
  );
}
