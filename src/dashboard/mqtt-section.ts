import { mqttThrough } from '../client/admin/mqtt.ts';
import { asFlotillaError, FlotillaError } from '../errors/flotilla-error.ts';
import { defaultMqttTopic, missingSessionText, sessionStates } from '../model/mqtt/inspection.ts';
import { deleteRetainedPage, mqttPath, retainedPage, sessionPage, sessionsPage } from './pages/mqtt-pages.ts';
import { textOf, type Section } from './visit.ts';

function topicOf(query: URLSearchParams): string {
  return textOf(query, 'topic') || defaultMqttTopic;
}

/** Serves `/mqtt` and `/mqtt/retained`. Client ids and MQTT topic names are query parameters, because they can be any text. */
export const mqtt: Section = {
  async show({ path, query, link, visitor: { mayChange } }) {
    const admin = mqttThrough(link.cluster);
    const topic = topicOf(query);
    const view = { topic, query, mayChange };
    const page = { topic, after: query.get('after') ?? undefined };
    const name = query.get('name');
    if (path.length === 0 && name !== null) {
      const session = await admin.session(name, { topic });
      if (session === undefined)
        throw new FlotillaError(
          'SESSION_NOT_FOUND',
          missingSessionText(name, await admin.lastEvents(name, { topic })),
        );
      return sessionPage(view, session);
    }
    if (path.length === 0) {
      const state = sessionStates.find((known) => known === query.get('state'));
      const filter = { ...page, state, prefix: textOf(query, 'prefix') };
      return sessionsPage(view, await admin.sessions(filter).catch(asFlotillaError));
    }
    if (path.join('/') !== 'retained') return undefined;
    if (name !== null) return mayChange ? deleteRetainedPage(view, name) : undefined;
    return retainedPage(
      view,
      await admin.retained({ ...page, filter: textOf(query, 'filter') }).catch(asFlotillaError),
    );
  },

  async change({ path, query, link }) {
    const admin = mqttThrough(link.cluster);
    const topic = topicOf(query);
    const name = query.get('name');
    if (name === null) return undefined;
    if (path.length === 0) {
      await admin.deleteSession(name, { topic });
      return mqttPath('/mqtt', topic);
    }
    if (path.join('/') !== 'retained') return undefined;
    await admin.deleteRetained(name, { topic });
    return mqttPath('/mqtt/retained', topic);
  },
};
