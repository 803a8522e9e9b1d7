// Original file: proto/flotilla/v1/admin.proto

import type { SearchMessagesRequest as _flotilla_v1_SearchMessagesRequest, SearchMessagesRequest__Output as _flotilla_v1_SearchMessagesRequest__Output } from '../../flotilla/v1/SearchMessagesRequest.ts';

export interface ScanMessagesRequest {
  /**
   * The basic criteria and the page. The topic is required.
   */
  'search'?: (_flotilla_v1_SearchMessagesRequest | null);
  'newestFirst'?: (boolean);
  /**
   * An SQL92 condition on the properties and the tag, as in a consumer's filter.
   */
  'sql'?: (string);
  /**
   * Case-sensitive text that the decompressed body must contain. At most 1,024 bytes.
   */
  'text'?: (string);
  /**
   * The `latest` cursor from an earlier response. The scan then covers only newer messages.
   */
  'since'?: (string);
}

export interface ScanMessagesRequest__Output {
  /**
   * The basic criteria and the page. The topic is required.
   */
  'search': (_flotilla_v1_SearchMessagesRequest__Output | null);
  'newestFirst': (boolean);
  /**
   * An SQL92 condition on the properties and the tag, as in a consumer's filter.
   */
  'sql': (string);
  /**
   * Case-sensitive text that the decompressed body must contain. At most 1,024 bytes.
   */
  'text': (string);
  /**
   * The `latest` cursor from an earlier response. The scan then covers only newer messages.
   */
  'since': (string);
}
